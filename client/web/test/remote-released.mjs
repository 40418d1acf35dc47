// The steps of remote.mjs in the app of release 0.4.0, where pages and chat share a conversation.

/** Runs in the page. */
const rowsOf = (items) =>
  items.map((item) => ({
    key: item.dataset.key,
    mine: item.classList.contains("mine"),
    open: item.querySelector(".acknowledge") !== null,
    text: item.innerText,
  }));

export function releasedSteps(phone) {
  /** What the composer says about its recipients. */
  async function audience() {
    const named = await phone.page.locator(".audience bdi").allInnerTexts();
    const pagers = await phone.page.locator(".pagers").allInnerTexts();
    return { pagers: pagers.join(), named: named.flatMap((names) => names.split(", ")) };
  }

  /** The user's message with this text. Replies that quote it come later. */
  const own = (text) => phone.page.locator(".message.mine", { hasText: text }).first();

  return {
    /** Returns what the composer said about its recipients. Under an open STAT, the message takes it. */
    async send(name, text, lane) {
      await phone.find(name);
      if (lane) await phone.tap(lane);
      await phone.field.fill(text);
      const send = phone.page.getByRole("button", { name: /^Send( and take it)?$/ });
      await send.click({ trial: true });
      const leave = (pressed) => phone.page.getByRole("button", { name: /^New (page|topic)$/, pressed });
      const continues = await leave(false).isVisible();
      if (continues) await leave(false).click();
      const fresh = continues || (await leave(true).isVisible()); // A search for a role has pressed it already.
      const said = await audience();
      await send.click();
      await own(text).locator(".status", { hasNotText: "Queued" }).waitFor();
      return { ...said, fresh };
    },

    /** Replies to a STAT. If somebody else answers it first, only Send is left. */
    async reply(key, text, answer) {
      await phone.page.locator(`.message[data-key="${key}"]`).getByRole("button", { name: "Reply to this message" }).click();
      await phone.field.fill(text);
      const name = answer === "decline" ? /^Send( and pass it on| without taking it)?$/ : /^Send( and take it)?$/;
      const send = phone.page.getByRole("button", { name });
      await send.click({ trial: true });
      const said = await audience();
      const answered = (await send.innerText()).includes("Send and");
      await send.click();
      await own(text).locator(".status", { hasNotText: "Queued" }).waitFor();
      return { ...said, answered };
    },

    /** Opens and reads the screen of a message that the user has written. */
    revisit(name) {
      return this.read(name);
    },

    async recall(text) {
      await own(text).getByRole("button", { name: "More actions" }).click();
      await phone.tap("Recall");
      return true;
    },

    /** The conversations with an unread STAT and one other, because each costs much CPU time to read. */
    async unread() {
      await phone.toList();
      const names = (rows) => phone.page.locator(`${rows} .name`).allTextContents();
      return [...(await names(".row.stat")), ...(await names(".row.unread:not(.stat)")).slice(-1)];
    },

    /** The whole conversation with this name, or the open one. */
    async read(name) {
      if (name) await phone.open(name);
      const earlier = phone.page.locator(".timeline button", { hasText: "Show earlier messages" });
      while (await earlier.isVisible()) await earlier.evaluateAll((buttons) => buttons[0]?.click());
      const outdated = phone.page.locator(".message button", { hasText: "Show the outdated text" });
      await outdated.evaluateAll((buttons) => buttons.forEach((button) => button.click()));
      return phone.page.locator(".message").evaluateAll(rowsOf);
    },

    /** Somebody else may answer first, which removes the button. So does a tap that was slow to return. */
    async answer(key, answer) {
      const name = answer === "decline" ? "Decline" : "Acknowledge";
      const message = phone.page.locator(`.message[data-key="${key}"]`);
      await message.scrollIntoViewIfNeeded();
      const button = message.getByRole("button", { name, exact: true });
      await button.click({ timeout: 3000 }).catch(async (error) => {
        if (await button.isVisible()) throw error;
      });
      return true;
    },
  };
}
