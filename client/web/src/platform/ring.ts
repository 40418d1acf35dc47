// Sound and vibration while the page runs. Browsers allow both only after the page has been touched.
import type { Lane } from "../device/api";

const TONES: Record<Lane, number[]> = { routine: [660], urgent: [740, 880], stat: [988, 784, 988, 784, 988, 784] };
const TONE_S = 0.16;
const GAP_MS = 1500;

let audio: AudioContext | undefined;
const rung: Record<Lane, number> = { routine: -GAP_MS, urgent: -GAP_MS, stat: -GAP_MS };

function prepare(): void {
  audio ??= new AudioContext();
  void audio.resume();
}

if ("AudioContext" in window) for (const type of ["click", "keyup"]) addEventListener(type, prepare, true);

export function ring(lane: Lane): void {
  if (!audio || performance.now() - rung[lane] < GAP_MS) return;
  rung[lane] = performance.now();
  if ("vibrate" in navigator) navigator.vibrate(TONES[lane].flatMap(() => [200, 100]));
  if (audio.state !== "running") return; // The tones would all play when it resumes.
  for (const [index, frequency] of TONES[lane].entries()) {
    const start = audio.currentTime + index * TONE_S;
    const volume = new GainNode(audio, { gain: 0 });
    volume.gain
      .setValueAtTime(lane === "routine" ? 0.1 : 0.4, start)
      .exponentialRampToValueAtTime(0.01, start + TONE_S);
    const tone = new OscillatorNode(audio, { frequency });
    tone.connect(volume).connect(audio.destination);
    tone.start(start);
    tone.stop(start + TONE_S);
  }
}
