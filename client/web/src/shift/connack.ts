// Reads the gateway's answer to the packet that retires a shift device (MQTT 5.0 section 3.2).

const CONNACK = 0x20;
const NOT_AUTHORIZED = 0x87;
const CONTINUATION = 0x80;

/** Whether the device is retired, or undefined while `bytes` are too few to tell. */
export function isRetired(bytes: number[]): boolean | undefined {
  if (bytes.length > 0 && bytes[0] !== CONNACK) return false;
  const lengthEnd = bytes.findIndex((byte, index) => index > 0 && byte < CONTINUATION);
  const reason = lengthEnd > 0 ? bytes[lengthEnd + 2] : undefined;
  return reason === undefined ? undefined : reason === NOT_AUTHORIZED;
}
