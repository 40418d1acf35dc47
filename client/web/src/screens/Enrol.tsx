import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { forgetDrafts } from "../conversation/drafts";
import type { State } from "../device/api";
import { explain, slugOf } from "../errors";
import { discardCredential } from "../platform/authenticator";
import { ask, eraseDevice, refresh, useLoaded } from "../session";
import { visible } from "../text";
import { Problem } from "../ui/action";
import { Confirm } from "../ui/Confirm";
import { Panel } from "../ui/Panel";
import { ChoosePin } from "./Pin";
import { Scanner } from "./Scanner";

// A cookie usually outlives a browser's eviction of the store, and so tells a lost store from a new device.
const MARK = "wardpost-enrolled=1";
const setMark = (days: number): string => (document.cookie = `${MARK}; max-age=${days * 86_400}; samesite=strict; secure`);
const DEAD_LINK = ["link-used", "link-expired", "not-found", "malformed"];

function Welcome({ problem, onLink }: { problem: string; onLink: (link: string) => void }): VNode {
  const [text, setText] = useState("");
  const [scanning, setScanning] = useState(false);
  const lost = document.cookie.includes(MARK);
  return (
    <Panel title={lost ? "Set up Wardpost again" : "Welcome to Wardpost"}>
      <p>
        {lost
          ? "This browser has deleted Wardpost's data, so messages no longer reach you here. Ask your administrator for a replacement link."
          : "Secure messages for your hospital. To begin, use the link or QR code from your administrator."}
      </p>
      <Problem text={problem} />
      <button type="button" class="button primary" onClick={() => setScanning(true)}>
        Scan QR code
      </button>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          onLink(text);
        }}
      >
        <label>
          Or paste your link
          <input
            required
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
            onInput={(event) => setText(event.currentTarget.value)}
          />
        </label>
        <button class="button">Continue</button>
      </form>
      {scanning && <Scanner onClose={() => setScanning(false)} onCode={onLink} />}
    </Panel>
  );
}

interface Props {
  state: State;
  link: string;
  setLink: (link: string) => void;
  onDone: (pin?: string) => Promise<void>;
}

export function Enrol({ state, link, setLink, onDone }: Props): VNode {
  const [problem, setProblem] = useState("");
  function giveUp(error: unknown): undefined {
    setProblem(explain(error));
    setLink("");
  }
  const { value: owner } = useLoaded(
    async () => (link ? ask("link", { link }).catch(giveUp) : undefined),
    [link],
    () => false,
  );

  async function enrol(pin?: string): Promise<void> {
    try {
      await ask("enrol", { link, pin });
    } catch (error) {
      if (DEAD_LINK.includes(slugOf(error))) return giveUp(error);
      // The device can be enrolled although its PIN was refused. The next page then asks for another.
      if (!(await ask("state", {})).enrolled) throw error;
    }
    setMark(400);
    void navigator.storage.persist();
    await onDone(pin);
    setLink("");
    refresh();
  }

  if (!link) return <Welcome problem={problem} onLink={setLink} />;
  if (!owner) return <Panel title="Wardpost" />;
  return (
    <Panel title="Choose a PIN">
      <p>
        You are setting up Wardpost as <b>{owner.user}</b>. The PIN protects your messages if this device is lost. Nobody can recover it for
        you.
      </p>
      <ChoosePin least={state.pin_length_min} verb="Start messaging" save={enrol} skip={() => enrol()} />
    </Panel>
  );
}

export function StartAgain({ label, erase = eraseDevice }: { label: string; erase?: () => Promise<void> }): VNode {
  function act(): Promise<void> {
    setMark(0);
    ask("state", {}).then(
      ({ biometric }) => biometric && discardCredential(biometric),
      () => undefined,
    );
    forgetDrafts();
    return erase();
  }
  return (
    <Confirm label={label} title="Erase this device?" verb="Erase and start again" act={act}>
      <p>This permanently deletes all messages on this device, including any that have not been sent.</p>
      <p>To use Wardpost here again, you need a replacement link from your administrator.</p>
    </Confirm>
  );
}

/** People often open the app by tapping their old link again, so the way on must be the harmless one. */
export function AlreadyEnrolled({ state, link, onDismiss }: { state: State; link: string; onDismiss: () => void }): VNode {
  const { value: owner } = useLoaded(
    () => ask("link", { link }),
    [link],
    () => false,
  );
  return (
    <Panel title="Wardpost is already set up">
      <p>
        This device belongs to <bdi>{visible(state.name || state.user)}</bdi>.
        {owner && owner.user !== state.user && ` The link is for ${owner.user}.`}
      </p>
      <button type="button" class="button primary" onClick={onDismiss}>
        Open messages
      </button>
      {owner && <StartAgain label="Start again with this link" />}
    </Panel>
  );
}
