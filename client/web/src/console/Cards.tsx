// Printed enrolment cards. They take the place of the people page, because a dialog does not print over several pages.
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { explain } from "../errors";
import { count, visible } from "../text";
import { Problem, useAction } from "../ui/action";
import { attempt, type Flags, post } from "./api";
import { Button, Filter, when } from "./parts";
import { QrCode } from "./QrCode";

export const CARDS_MAX = 500;
const VALID = { "1h": "1 hour", "8h": "8 hours", "1d": "1 day", "7d": "7 days" };
const PURPOSES = { add: "Adds a device", replace: "Replaces their unusable device" };

export interface Order {
  users: string[];
  replace: boolean;
  /** The device to replace, of the one user. */
  device?: string;
  /** How many more people the list has than fit on one sheet. */
  more?: number;
}

interface Card {
  user: string;
  name?: string | null;
  title?: string | null;
  department?: string | null;
  replaces: string | null;
  link: string;
  web_link: string | null;
  modules: string;
}

interface Sheet {
  cards: Card[];
  expires_ms: number;
}

/** It says what a card of ctl/io/sheet.c says. */
function Face({ card, until }: { card: Card; until: number }): VNode {
  const { user, name, title, department, replaces, link, web_link } = card;
  return (
    <section>
      <QrCode modules={card.modules} />
      <div>
        <h2>
          <bdi>{visible(name ?? user)}</bdi>
        </h2>
        <p>
          {[title, department].map((text) => text && [<bdi>{visible(text)}</bdi>, " · "])}username {user}
        </p>
        <p>
          To set up Wardpost,{" "}
          {web_link ? "scan this code with your phone's camera and open the link" : "run wardpost enrol with the link below"}. It works
          once, until <b>{when(until)}</b>.
        </p>
        {replaces && (
          <p>
            It replaces your device <b>{replaces}</b>, which then stops working.
          </p>
        )}
        <p>Keep this card to yourself. If the link has already been used, tell your help desk.</p>
        <code>{web_link ?? link}</code>
      </div>
    </section>
  );
}

function Printed({ cards, expires_ms, problem }: Sheet & { problem: string }): VNode {
  return (
    <>
      <Problem text={problem && `Some people got no card. ${explain(problem)}`} />
      <div class="heading">
        <p role="status">
          {count(cards.length, "card")} ready. Anyone who has a card can enrol as that person, and the cards cannot be shown again.
        </p>
        <button type="button" class="button primary" onClick={() => print()}>
          Print
        </button>
      </div>
      <div class="cards">
        {cards.map((card) => (
          <Face card={card} until={expires_ms} />
        ))}
      </div>
    </>
  );
}

export function Cards({ order, onClose }: { order: Order; onClose: () => void }): VNode {
  const [names, setNames] = useState(order.users.join("\n"));
  const [purpose, setPurpose] = useState(order.replace ? "replace" : "add");
  const [valid, setValid] = useState("1d");
  const [made, setMade] = useState<Sheet & { problem: string }>();
  const action = useAction();
  async function make(): Promise<void> {
    const users = [...new Set(names.toLowerCase().match(/[^\s,;]+/g))];
    if (!users.length || users.length > CARDS_MAX) throw new Error(`enter 1 to ${CARDS_MAX} usernames`);
    const options: Flags = { valid, ...(purpose === "replace" && { replace: true }), ...(order.device && { device: order.device }) };
    const { output, message } = await attempt<Sheet>("user cards", users, options);
    if (!output[0]?.cards.length) throw new Error(message);
    for (const card of output[0].cards) card.modules = await post("qr", card.web_link ?? card.link);
    setMade({ ...output[0], problem: message });
  }
  return (
    <>
      <div class="heading">
        <h1>Enrolment cards</h1>
        <Button label="Back to people" onClick={onClose} />
      </div>
      {made && <Printed {...made} />}
      {!made && (
        <>
          {order.device && (
            <p>
              This card replaces {order.users[0]}/{order.device}. If that device is lost, lock it too.
            </p>
          )}
          {!order.device && (
            <label>
              Usernames, up to {CARDS_MAX}
              <textarea rows={8} value={names} onInput={(event) => setNames(event.currentTarget.value)} />
            </label>
          )}
          {Boolean(order.more) && (
            <p class="banner warning">
              The list has {order.more?.toLocaleString()} more after {order.users.at(-1)}. Go to their page to print the next sheet.
            </p>
          )}
          <div class="tools">
            {!order.device && <Filter label="Each card" choices={PURPOSES} value={purpose} set={setPurpose} />}
            <Filter label="Valid for" choices={VALID} value={valid} set={setValid} />
            <button type="button" class="button primary" aria-busy={action.busy} onClick={() => action.run(make)}>
              Create cards
            </button>
          </div>
          <Problem text={action.problem} />
        </>
      )}
    </>
  );
}
