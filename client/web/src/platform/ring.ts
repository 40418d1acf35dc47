// Sound and vibration while the page runs. Browsers usually allow both only after the page has been touched.
import { useEffect, useState } from "preact/hooks";

import type { Lane } from "../device/api";

const TONES: Record<Lane, number[]> = { routine: [660], urgent: [740, 880], stat: [988, 784, 988, 784, 988, 784] };
const TONE_S = 0.16;
const GAP_MS = 1500;
const START_MS = 1000; // The time that the sound system gets to start.

let audio: AudioContext | undefined;
/** After a call, iOS can leave a context that reports "running" while its clock stands still. */
let stalled = false;
let createdMs = 0;
const rung: Record<Lane, number> = { routine: -GAP_MS, urgent: -GAP_MS, stat: -GAP_MS };
const changes = new EventTarget();

const isAudible = (): boolean => audio?.state === "running" && !stalled;
const changed = (): void => void changes.dispatchEvent(new Event("change"));

/** Replaces a silent context, because one that was interrupted may never resume. */
function prepare(): void {
  if (isAudible()) return;
  if (!audio || performance.now() - createdMs > START_MS) {
    audio?.close().catch(() => undefined);
    audio = new AudioContext();
    audio.onstatechange = changed;
    createdMs = performance.now();
    stalled = false;
  }
  audio.resume().then(changed, changed);
  changed();
}

if ("AudioContext" in window) {
  for (const type of ["click", "keyup"]) addEventListener(type, prepare, true);
  document.addEventListener("visibilitychange", () => void (document.hidden || audio?.resume().catch(changed)));
  prepare(); // An installed app or a kiosk may be allowed to play at once.
}

/** Whether a tone could not play now. Any tap fixes that. */
export function useSilent(): boolean {
  const [silent, setSilent] = useState(false);
  useEffect(() => {
    let timer: number | undefined;
    function update(): void {
      clearTimeout(timer);
      if (isAudible()) setSilent(false);
      else timer = setTimeout(() => setSilent(!isAudible()), START_MS);
    }
    changes.addEventListener("change", update);
    update();
    return () => {
      clearTimeout(timer);
      changes.removeEventListener("change", update);
    };
  }, []);
  return silent;
}

let sessionTimer: number | undefined;

/** An iPhone's silent switch mutes every session but "playback". That one pauses other apps' sound, so it lasts only for the tone. */
function overrideSilentSwitch(): void {
  const { audioSession } = navigator as { audioSession?: { type: string } };
  if (!audioSession) return;
  audioSession.type = "playback";
  clearTimeout(sessionTimer);
  sessionTimer = setTimeout(() => (audioSession.type = "auto"), START_MS + GAP_MS);
}

function play(context: AudioContext, lane: Lane): void {
  for (const [index, frequency] of TONES[lane].entries()) {
    const start = context.currentTime + index * TONE_S;
    const volume = new GainNode(context, { gain: 0 });
    volume.gain.setValueAtTime(lane === "routine" ? 0.1 : 0.4, start).exponentialRampToValueAtTime(0.01, start + TONE_S);
    const tone = new OscillatorNode(context, { frequency });
    tone.connect(volume).connect(context.destination);
    tone.start(start);
    tone.stop(start + TONE_S);
  }
}

/** Nobody may hear it: a page cannot tell whether the device is muted, or its media volume is down. */
export async function ring(lane: Lane): Promise<void> {
  if (performance.now() - rung[lane] < GAP_MS) return;
  rung[lane] = performance.now();
  if ("vibrate" in navigator) navigator.vibrate(TONES[lane].flatMap(() => [200, 100]));
  const context = audio;
  if (context?.state !== "running") return; // The tones would all play when it resumes.
  const began = context.currentTime;
  if (lane !== "routine") overrideSilentSwitch();
  play(context, lane);
  await new Promise((resolve) => setTimeout(resolve, START_MS));
  if (context === audio) stalled = context.currentTime <= began;
  changed();
}
