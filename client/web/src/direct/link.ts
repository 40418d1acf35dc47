// One WebRTC data channel to one device, with host candidates only. It carries the core's frames as text.

const CONNECT_MS = 15_000;
const GATHER_MS = 1000;
const PIECE_LENGTH = 60_000; // Every browser takes 64 KiB (RFC 8841 section 6.1).
const FRAME_LENGTH_MAX = 700_000; // The core's limit in base64.
const BUFFERED_MAX = 15_000_000; // Chromium takes 16 MiB.
const [MORE, LAST] = ["+", "."]; // The first character of a piece.

export interface LinkEvents {
  open(): void;
  frame(frame: string): void;
  /** `working` may have changed. */
  change(): void;
  end(): void;
}

/** Browsers hide their addresses behind mDNS names, which many networks block. This adds the real one beside each. */
function withAddress(sdp: string, address: string): string {
  const plain = address.replace(/^::ffff:/, "");
  if (!/^[0-9a-f.:]+$/.test(plain)) return sdp;
  return sdp.replace(/^a=candidate:(\S+)( \d+ udp \d+ )\S+\.local( .*\r\n)/gim, `$&a=candidate:a$1$2${plain}$3`);
}

export class Link {
  /** The channel has opened. */
  established = false;
  private readonly connection = new RTCPeerConnection({ iceServers: [] });
  private readonly channel = this.connection.createDataChannel("wardpost", { negotiated: true, id: 0 });
  private readonly timer = setTimeout(() => this.close(), CONNECT_MS);
  private partial = "";
  private closed = false;

  /** `attempt` pairs an offer with its answer. */
  constructor(
    readonly user: string,
    readonly device: string,
    readonly attempt: string,
    private readonly events: LinkEvents,
  ) {
    this.channel.onopen = () => {
      clearTimeout(this.timer);
      this.established = true;
      events.open();
    };
    this.channel.onmessage = ({ data }) => typeof data === "string" && this.receive(data);
    this.channel.onclose = () => this.close();
    this.connection.onconnectionstatechange = () => (this.connection.connectionState === "failed" ? this.close() : events.change());
  }

  get working(): boolean {
    return this.established && this.connection.connectionState === "connected";
  }

  /** Makes an offer or, after `accept` of one, the answer. `address` is ours, as the gateway sees it. */
  async describe(address: string): Promise<string> {
    const gathered = new Promise<void>((resolve) => {
      this.connection.onicecandidate = ({ candidate }) => (candidate ? setTimeout(resolve, GATHER_MS) : resolve());
    });
    await this.connection.setLocalDescription();
    await gathered;
    return withAddress(this.connection.localDescription?.sdp ?? "", address);
  }

  accept(type: "offer" | "answer", sdp: string): Promise<void> {
    return this.connection.setRemoteDescription({ type, sdp });
  }

  send(frame: string): void {
    if (this.channel.readyState !== "open") return;
    if (this.channel.bufferedAmount > BUFFERED_MAX) return this.close();
    for (let at = 0; at < frame.length; at += PIECE_LENGTH) {
      this.channel.send((at + PIECE_LENGTH < frame.length ? MORE : LAST) + frame.slice(at, at + PIECE_LENGTH));
    }
  }

  close(): void {
    if (this.closed) return;
    this.closed = true;
    clearTimeout(this.timer);
    this.channel.onopen = this.channel.onmessage = null;
    this.connection.close();
    this.events.end();
  }

  private receive(piece: string): void {
    if (this.partial.length <= FRAME_LENGTH_MAX) this.partial += piece.slice(1);
    if (piece.startsWith(MORE)) return;
    if (this.partial.length <= FRAME_LENGTH_MAX) this.events.frame(this.partial);
    this.partial = "";
  }
}
