// The steps of remote.mjs in the current app and that of the latest release. A place is a page's key, or the name of a chat.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";

import { ONLY_SEND, TAKE } from "./phone.mjs";
import { eventually, WAIT_MS } from "./ward.mjs";

const READING_MS = 600; // The app marks as read only what stays on the screen.
const STATS_PER_LOOK = 4;
const LABELS = { acknowledge: "Take", decline: "Can't", finish: "Done" };
/** The row of a STAT that rings for this user. */
const RINGING = ":is([data-alert=answer] > *)";

/** Runs in the page, because a day has too many messages for a round trip each. With `explained`, it also opens their details. */
async function rowsOf({ explained, key, ringing, waitMs }) {
  const find = (selector) => document.querySelector(selector);
  const all = (selector) => [...document.querySelectorAll(selector)];
  async function until(condition) {
    for (const end = Date.now() + waitMs; !condition(); await new Promise((resolve) => setTimeout(resolve, 10))) {
      if (Date.now() > end) throw new Error(`timeout: ${condition}`);
    }
  }
  const folds = () =>
    all(".conversation button").filter(({ textContent }) => /^Show (earlier messages|the outdated text)$/.test(textContent));
  await until(() => find(key ? `.page-head .content[data-key="${key}"]` : ".page-head, .timeline [data-key]"));
  await until(() => folds().map((button) => button.click()).length === 0);

  const page = find(".page-head .content")?.dataset.key ?? "";
  const items = all(".page-head, .message");
  const rows = items.map((item) => {
    const row = { text: item.querySelector(".text")?.innerText ?? "", status: item.querySelector(".status")?.textContent ?? "" };
    if (item.dataset.key) return { ...row, key: item.dataset.key, under: page, mine: item.classList.contains("mine"), open: false };
    return {
      ...row,
      key: page,
      under: "",
      mine: find(".page .bar .detail").textContent === "Your page",
      open: find(`.list-pane [data-key="${page}"] .page-row${ringing}`) !== null,
      heading: `${find(".page h1").textContent}\n${item.querySelector(".content .tag")?.textContent ?? "Page"}`,
      audience: find(".audience bdi")?.textContent ?? "",
      buttons: all(".page-actions button").map((button) => button.textContent),
    };
  });
  for (const [place, item] of items.entries()) {
    if (!explained || !(page || rows[place].mine) || !item.isConnected) continue;
    item.querySelector(".meta, :scope > .line").click();
    await until(() => find("dialog .history li"));
    const lines = all("dialog .sheet > p:not([class]), dialog .history li");
    rows[place].details = lines.map((line) => line.lastChild.textContent).join("\n");
    find("dialog").close();
    await until(() => !find("dialog"));
  }
  return rows;
}

export function currentSteps(phone) {
  const locate = (selector, options) => phone.page.locator(selector, options);
  const screenOf = (key) => locate(`.page:has(.content[data-key="${key}"])`);
  const rows = (explained = false, key = undefined) => phone.page.evaluate(rowsOf, { explained, key, ringing: RINGING, waitMs: WAIT_MS });
  const pages = (kind = "") =>
    locate(`.list-pane .page-row${kind}`).evaluateAll((all) => all.map((row) => Number(row.parentNode.dataset.key)));
  const chats = (kind = "") => locate(`.list-pane .row${kind} .name`).allTextContents();
  const sent = (text) => phone.message(text).locator(".status", { hasNotText: "Sending" }).waitFor();

  /** A step that has failed can leave a dialog open. */
  async function toList() {
    while ((await locate("dialog").count()) > 0) await phone.page.keyboard.press("Escape");
    await phone.toList();
  }

  /** Returns false if the row has left the list. Rows move too often for a tap at their position. */
  function enter(place) {
    const row = typeof place === "number" ? `[data-key="${place}"] .page-row` : `.row:has(.name:text-is("${place}"))`;
    return locate(`.list-pane ${row}`).evaluateAll(([button]) => (button?.click(), button !== undefined));
  }

  /** The app ignores a tap on a button that has just moved, and somebody else's answer can remove it. */
  function tapUntilGone(button, before) {
    return eventually(async () => {
      if (!(await button.isVisible())) return;
      await button.click({ trial: true, timeout: 3000 });
      await before?.();
      await button.click({ timeout: 3000 });
      await button.waitFor({ state: "hidden", timeout: 2000 });
    });
  }

  /** Opens the dialog that asks for a reason, unless Can't is no longer offered. After a reply, it is in the menu. */
  async function openCant() {
    const click = () =>
      phone
        .button("Can't")
        .and(locate(".page *"))
        .evaluateAll(([button]) => (button?.click(), button !== undefined));
    if (!(await click())) {
      await phone.button("More actions").press("Enter");
      await phone.button("Open the conversation").waitFor();
      if (!(await click())) return false;
    }
    await phone.button("I can't take it").waitFor();
    return true;
  }

  async function readWhole() {
    await eventually(async () => {
      assert.equal(
        await locate(".page button", { hasText: "Read it all" }).evaluateAll((all) => all.map((each) => each.click()).length),
        0,
      );
    });
  }

  return {
    async send(name, text, lane) {
      await toList();
      await phone.find(name);
      await phone.field.fill(text);
      if ((await phone.button("STAT").getAttribute("aria-pressed")) !== String(lane === "STAT")) await phone.tap("STAT");
      // The day expects a routine message to a team to be chat.
      if (await phone.button("Announce").isVisible()) await phone.tap("Announce");
      await phone.tap("Send");
      await sent(text);
      return true;
    },

    /** Returns whom the composer named, and whether the reply took the page. If somebody else takes it first, only Send is left. */
    async reply(key, text, answer) {
      const screen = screenOf(key);
      await screen.getByRole("textbox").fill(text);
      const name = new RegExp(`^(Send|${answer === "decline" ? ONLY_SEND : TAKE})$`);
      const said = {};
      const send = screen.locator(".composer:has(textarea:not(:placeholder-shown))").getByRole("button", { name });
      await tapUntilGone(send, async () => {
        said.audience = await locate(".audience bdi").textContent();
        said.answered = (await send.textContent()) === TAKE;
      });
      if (!said.audience) return null; // Release 0.5.0 removes the text field of a finished page.
      return {
        ...said,
        queued: await sent(text).then(
          () => false,
          () => true,
        ),
      };
    },

    /** Returns whether the button was still there. */
    async answer(key, answer) {
      const isStat = await locate(".page-head .content .tag", { hasText: "STAT" }).isVisible();
      const asksWhy = answer === "decline" && !isStat && (await locate(".list-pane nav").count()) > 0;
      if (asksWhy && !(await openCant())) return false;
      const name = asksWhy ? "I can't take it" : LABELS[answer];
      let tapped = false;
      await tapUntilGone(screenOf(key).getByRole("button", { name, exact: true }), () => (tapped = true));
      return tapped;
    },

    async forward(name, text) {
      await phone.tap("Forward");
      await phone.page.getByRole("searchbox").fill(name);
      await locate(`dialog [aria-busy="false"] .row:has(.name:text-is("${name}"))`).click();
      await phone.page.getByLabel("Note (optional)").fill(text);
      await phone.choose(`Forward to ${name}`);
      await sent(text);
      return true;
    },

    /** Opens and reads the screen of a message that the user has written. */
    async revisit(name, text, isPage) {
      await toList();
      if (isPage) await phone.openPage(text, { finished: !(await phone.pageRow(text).isVisible()) });
      else await enter(name);
      return rows();
    },

    async recall(text) {
      if (await locate(".page-head").isVisible()) await phone.button("More actions").press("Enter");
      else await phone.details(text);
      // A STAT asks for a confirmation, until somebody takes it.
      await tapUntilGone(
        phone.page
          .getByRole("dialog")
          .last()
          .getByRole("button", { name: /^Recall( the STAT)?$/ }),
      );
      return true;
    },

    /** Only some places, because each costs much CPU time to read. */
    async unread() {
      await toList();
      const [stats, others] = [await pages(`${RINGING}:has(.count)`), await pages(`:not(${RINGING}):has(.count)`)];
      return [...stats.slice(0, STATS_PER_LOOK), ...others.slice(0, 2), ...(await chats(".unread")).slice(-1)];
    },

    /** Without a place, it reads the open screen. */
    async read(place) {
      if (!place) return rows();
      await toList();
      if (!(await enter(place))) return [];
      await rows();
      await sleep(READING_MS);
      await readWhole();
      return rows();
    },

    /** Every message that the lists lead to, with its details. */
    async everything() {
      const found = new Map();
      async function back() {
        await locate('.conversation [aria-label="Back"]').dispatchEvent("click");
        await phone.page.waitForFunction(() => history.state === null || document.querySelector(".list-pane [aria-busy]"));
      }
      // It goes straight from page to page, because showing a list of hundreds again costs more than reading one.
      async function visit(places) {
        for (const place of places) {
          if (found.has(place) || !(await enter(place))) continue;
          found.set(place, await rows(true, typeof place === "number" ? place : undefined));
          if (typeof place !== "number") await back();
        }
        if (await locate(".page-head").isVisible()) await back();
      }
      await toList();
      await visit([...(await chats()), ...(await pages())]);
      await phone.button("Finished pages").press("Enter");
      await phone.searched();
      for (;;) {
        const batch = await pages();
        await visit(batch);
        if (!(await phone.button("Show earlier pages").isVisible())) return [...found.values()].flat();
        await phone.button("Show earlier pages").press("Enter");
        await locate(`.list-pane [data-key="${batch[0]}"]`).waitFor({ state: "detached" });
        await phone.searched();
      }
    },
  };
}
