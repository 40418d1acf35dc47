// Carries out a hand-over. Each step waits for the one before it, so a failure leaves the user on duty with all that has not gone.
import type { Page, Peer } from "../device/api";
import { explain } from "../errors";
import { addressOf, failureOf, lentUntil, type PageMove, type Plan, usualEnd } from "../roles/handover";
import { ask } from "../session";
import { now, preview, shortened } from "../text";

const SENDING_MS = 15_000;
const LOOK_MS = 200;
const NAMED_MAX = 40;

/** The acts that the cluster has not decided, by id. They outlast the sheet, because a second try must wait for them too. */
const undecided = new Map<string, { title: string; to?: Peer }>();

const titleOf = (page: Page): string => (preview(page).length > NAMED_MAX ? shortened(preview(page), NAMED_MAX) : preview(page));
const failure = (title: string, why: string): Error => new Error(`“${title}” is still yours. ${why}`);

async function carryOut({ page, how, to }: PageMove): Promise<void> {
  if (how === "finish") {
    await ask("read", { chat: page.chat, keys: [page.last_reply?.key ?? page.key] });
    await ask("finish", { key: page.key, version: page.work.version, heading: page.work.heading });
    undecided.set(page.id, { title: titleOf(page) });
  } else if (how === "forward" && to) {
    const { message } = await ask("forward", { key: page.key, heading: page.work.heading, to: addressOf(to), hand_over: true });
    undecided.set(message.id, { title: titleOf(page), to });
  }
}

async function passPages(moves: PageMove[]): Promise<void> {
  const failures: Error[] = [];
  for (const move of moves) await carryOut(move).catch((error: unknown) => failures.push(failure(titleOf(move.page), explain(error))));
  for (const end = performance.now() + SENDING_MS; undecided.size > 0; await new Promise((resolve) => setTimeout(resolve, LOOK_MS))) {
    if (performance.now() > end) throw new Error("Some pages have not left this phone yet. Try again when you have a signal.");
    for (const [id, { title, to }] of undecided) {
      const sent = await ask("message", { id }).catch(() => undefined);
      const why = sent && failureOf(sent.message, to);
      if (why) failures.push(failure(title, why));
      if (why || sent?.message.status?.code !== "sending") undecided.delete(id);
    }
  }
  if (failures[0]) throw failures[0];
}

/** `back` is the end of a break. The notice about a role rings for the pages that come after it, so few go before. */
export async function handOver({ roles, pages }: Plan, back?: number): Promise<void> {
  await passPages(pages.filter(({ early }) => early));
  for (const { role, to } of roles)
    if (to) await ask("role", { role: role.chat, holder: addressOf(to), until: back ? lentUntil(role, back) : usualEnd(role, now()) });
  await passPages(pages.filter(({ early }) => !early));
}
