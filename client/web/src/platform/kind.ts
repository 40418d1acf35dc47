// The kind of device, for instructions that differ.

export type DeviceKind = "iphone" | "android" | "computer";

/** An iPad calls itself a Mac, but has a touch screen. */
export function deviceKind({ userAgent, maxTouchPoints }: Navigator = navigator): DeviceKind {
  if (/iPhone|iPad/.test(userAgent) || (userAgent.includes("Macintosh") && maxTouchPoints > 1)) return "iphone";
  return userAgent.includes("Android") ? "android" : "computer";
}
