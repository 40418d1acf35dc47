// Opens the device and chooses the screen for its state.
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";

import { forgetDrafts, hasUnsavedDrafts } from "../conversation/drafts";
import { awaitOtherTab } from "../device/open";
import { withLiveUnread } from "../device/replay";
import { explain, slugOf } from "../errors";
import { hasAuthenticator } from "../platform/authenticator";
import { useIdle } from "../platform/idle";
import { usePushRenewal } from "../platform/push";
import { isTapInAddress, stampTap } from "../platform/tapped";
import { restart, useUpdate } from "../platform/update";
import { ask, refresh, start, useLoaded } from "../session";
import { useShift } from "../shift/end";
import { ShiftBar, useEndWarning } from "../shift/ShiftBar";
import { setClockOffset } from "../text";
import { Panel } from "../ui/Panel";
import { Announcer } from "./Announcer";
import { OfferBiometric } from "./Biometric";
import { AlreadyEnrolled, Enrol, StartAgain } from "./Enrol";
import { Home } from "./Home";
import { InstallFirst, isIosTab } from "./InstallFirst";
import { useLists } from "./lists";
import { Refused, RequirePin, Unlock } from "./Locked";
import { isHidden, type Screen, screenOf, updateMomentOf } from "./screen";
import { takeReturn } from "./SignIn";

/** Takes an enrolment link out of the address bar. */
function takeLink(): string {
  if (location.hash.length < 2 || isTapInAddress()) return "";
  const link = location.href;
  history.replaceState(null, "", location.pathname);
  return link;
}

function Stopped({ title, text, verb, act }: { title: string; text: string; verb: string; act: () => void }): VNode {
  return (
    <Panel title={title}>
      <p role="alert">{text}</p>
      <button type="button" class="button primary" onClick={act}>
        {verb}
      </button>
    </Panel>
  );
}

const reload = (): void => void restart();

function Screens({ link, setLink }: { link: string; setLink: (link: string) => void }): VNode {
  const { value: reported, error } = useLoaded(() => ask("state", {}), []);
  // Inactivity covers the screen but leaves the device connected, so that a STAT still rings and the outbox empties.
  const [covered, setCovered] = useState(false);
  const open = reported?.enrolled === true && !reported.locked;
  const lists = useLists(open);
  const state = reported && withLiveUnread(reported, lists);
  // The device announces no replayed message.
  useEffect(() => (state?.replaying ? refresh : undefined), [state?.replaying]);
  const { over, problem } = useShift(reported, link);
  useEndWarning(reported?.ending, link !== "");
  useEffect(() => void (open || forgetDrafts()), [open]);
  // The new PIN, for as long as unlocking with a face or finger is on offer.
  const [newPin, setNewPin] = useState("");
  const withdrawOffer = (): void => setNewPin("");
  useIdle(open && reported.pin && !covered, state?.idle_lock_s ?? 0, () => {
    withdrawOffer();
    setCovered(true);
  });
  async function offerBiometric(pin?: string): Promise<void> {
    setCovered(false);
    if (pin && (await hasAuthenticator())) setNewPin(pin);
  }
  usePushRenewal(state?.online ? (state.epoch ?? 0) : undefined);
  const update = useUpdate(updateMomentOf(state, link !== "", over), () => {
    if (hasUnsavedDrafts()) return false;
    if (link) history.replaceState(null, "", link); // The new version takes it from there.
    return true;
  });
  useEffect(() => void (link || takeReturn()), []); // A sign-in that brought no link has been abandoned.
  const clearLink = (): void => setLink("");

  if (problem) return <Stopped title="Signing out has not finished" text={problem} verb="Try again" act={reload} />;
  if (over) return <Panel title="Signing out…" />;
  // After `closed`, a new worker is already starting. With full storage, any request can fail once.
  if (error && !(state && ["closed", "no-space"].includes(slugOf(error)))) {
    const text = `${explain(error)} Messages cannot reach you. If it is urgent, call.`;
    return <Stopped title="Wardpost has stopped" text={text} verb="Try again" act={reload} />;
  }
  if (!state) return <Panel title="Wardpost" />;
  setClockOffset(state.clock_offset);
  stampTap(state.clock_offset);
  if (!state.enrolled) return <Enrol state={state} link={link} setLink={setLink} onDone={offerBiometric} />;
  const unlock = <Unlock state={state} lists={lists} update={update} onUnlock={() => setCovered(false)} />;
  const screens: Record<Screen, VNode> = {
    "already-enrolled": <AlreadyEnrolled state={state} link={link} unlock={unlock} onDismiss={clearLink} />,
    refused: <Refused state={state} />,
    "cannot-open": <Stopped title="Wardpost cannot open its data" text={explain(state.why)} verb="Try again" act={reload} />,
    unlock,
    "require-pin": <RequirePin state={state} onDone={offerBiometric} />,
    "offer-biometric": <OfferBiometric state={state} pin={newPin} onDone={withdrawOffer} />,
    home: <Home state={state} lists={lists} update={update} onLock={() => setCovered(true)} />,
  };
  const screen = screenOf(state, { link: link !== "", covered, newPin: newPin !== "" });
  return (
    <>
      {screen !== "home" && <ShiftBar state={state} />}
      {screens[screen]}
      <Announcer state={state} lists={lists} discreet={isHidden(state, covered)} />
    </>
  );
}

export function App(): VNode {
  // In a Safari tab the link stays in the address, which "Add to Home Screen" may pass on.
  const [link, setLink] = useState(() => (isIosTab() ? "" : takeLink()));
  const [status, setStatus] = useState<"opening" | "open" | "elsewhere" | { error: unknown }>("opening");

  function open(takeOver: boolean, erase = false): void {
    setStatus("opening");
    start({ takeOver, erase, onTakenOver: () => setStatus("elsewhere") }).then(
      () => setStatus("open"),
      (error: unknown) => setStatus(slugOf(error) === "busy" ? "elsewhere" : { error }),
    );
  }

  useEffect(() => {
    if (isIosTab()) return;
    addEventListener("hashchange", () => setLink(takeLink()));
    open(false);
  }, []);

  useEffect(() => {
    if (status !== "elsewhere") return;
    const end = new AbortController();
    awaitOtherTab(end.signal, () => open(false));
    return () => end.abort();
  }, [status]);

  if (isIosTab()) return <InstallFirst />;
  if (status === "open") return <Screens link={link} setLink={setLink} />;
  if (status === "opening") return <Panel title="Wardpost" />;
  if (status === "elsewhere") {
    return (
      <Stopped
        title="Wardpost is open in another tab"
        text="Messages arrive and ring only there. This tab takes over when that one closes."
        verb="Use it here"
        act={() => open(true)}
      />
    );
  }
  if (slugOf(status.error) === "corrupt") {
    return (
      <Panel title="Wardpost's data is damaged">
        <p role="alert">Messages cannot reach you here. Ask your administrator for a replacement link.</p>
        <StartAgain label="Set up again" erase={() => Promise.resolve(open(false, true))} />
      </Panel>
    );
  }
  return <Stopped title="Wardpost cannot start" text={explain(status.error)} verb="Try again" act={reload} />;
}
