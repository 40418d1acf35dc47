// What a page's screen offers. The device decides what is allowed; this chooses the likeliest steps, and the ways to send.
import { type Message, offers, type Page } from "../device/api";
import { isOutdated, now } from "../text";
import { canCarry } from "./carried";

const SHOWN_MAX = 3;
const PATIENCE_MS = 5 * 60_000; // Until then, a wrong bed is likelier than a reminder.

export type Step = "take" | "cant" | "done" | "thank" | "choose" | "forward" | "hide" | "later" | "remind" | "correct" | "stat" | "new";

export const isAsker = ({ mine, work }: Page): boolean => mine || work.side === "asker";

/** An asker's Done can cancel a page that nobody has answered, so it is only in the menu, under another name. */
export const mayEnd = (page: Page): boolean => isAsker(page) && offers(page, "finish") && (page.mine || page.work.alert !== "changed");

/** Whether a text needs the choice to take the page or not. Otherwise "Busy" could stop a climb, or two pharmacists act. */
export const needsChoice = (page: Page): boolean =>
  page.work.open === true && offers(page, "take") && !isAsker(page) && !page.work.take_optional;

/** Whoever has declined or gone is not the one to call. A STAT cannot wait for a search. */
export const needsSomebodyElse = ({ work, lane }: Message): boolean =>
  (work?.came_back === "declined" || work?.came_back === "gone") && lane !== "stat";

export const isThanksDue = ({ work }: Page): boolean => work.can_thank === true && work.needs_me === true && !work.came_back;

/** The steps that stand on the screen, the likeliest first, and those of the menu. `answered`: the user has written on the page. */
export function stepsOf(page: Page, answered: boolean): { shown: Step[]; more: Step[] } {
  const { work, mine } = page;
  const asker = isAsker(page);
  const [take, finish, forward] = [offers(page, "take"), offers(page, "finish") && !mayEnd(page), offers(page, "forward")];
  const takeFirst = take && (!answered || needsChoice(page) || work.forwarded_by !== undefined);
  const waits = asker && work.open === true && !isThanksDue(page);
  const raises = canCarry(page) && page.lane !== "stat";
  const returned = work.came_back !== undefined && forward;
  const likely: [Step, unknown][] = [
    ["later", isOutdated(page)],
    ["choose", returned],
    ["take", takeFirst],
    ["cant", takeFirst && offers(page, "cant")],
    ["thank", work.can_thank && !take],
    ["done", finish && !takeFirst && (!asker || !work.can_thank)],
    ["take", take && work.open],
    ["forward", forward && !returned && !asker && offers(page, "finish")],
    ["hide", offers(page, "hide") && !take && !work.not_seen],
    ["remind", waits && work.progress && !work.continues_to && !returned && now() - page.written > PATIENCE_MS],
    ["stat", raises && waits],
    ["new", mine],
    ["correct", page.correctable && waits],
  ];
  const possible: [Step, unknown][] = [
    ["done", finish],
    ["take", take],
    ["cant", offers(page, "cant")],
    ["forward", forward],
    ["remind", waits && work.chooses_manner && !work.continues_to],
    ["correct", page.correctable],
    ["stat", canCarry(page)],
    ["hide", offers(page, "hide")],
  ];
  const among = (steps: [Step, unknown][]): Step[] => [...new Set(steps.filter(([, applies]) => applies).map(([step]) => step))];
  const shown = among(likely).slice(0, SHOWN_MAX);
  return { shown, more: among([...likely, ...possible]).filter((step) => !shown.includes(step)) };
}

export function labelOf(step: Step, page: Page): string {
  const { work } = page;
  return {
    take: work.open ? "Take" : work.finished ? "Keep on my list" : "Take it anyway",
    cant: "Can't",
    done: work.alert === "changed" ? "I have seen this" : "Done",
    thank: "Thanks",
    choose: isAsker(page) ? "Ask somebody else" : "Choose somebody",
    forward: "Forward",
    hide: "Hide from my list",
    later: page.corrected_by?.key ? "Show the correction" : "Show later pages",
    remind: "Remind",
    correct: "Correct",
    stat: "Send as STAT",
    new: "New page",
  }[step];
}

/** `take` and `finish` also send. `plain` stands for the state of the Urgent toggle, and `page` starts a new page. */
export type Way = "plain" | "quiet" | "normal" | "urgent" | "take" | "finish" | "page";

/**
 * The buttons that send a text, and what Enter asks if none of them is the obvious one. With no button, the field has its arrow.
 * `promises`: the text is a quick reply such as "On my way". `simple`: it fits into a Done.
 */
export function waysOf(page: Page, { promises, simple }: { promises: boolean; simple: boolean }): { ways: Way[]; question?: string } {
  const { work } = page;
  if (work.continues_to) return { ways: ["page"] };
  if (work.chooses_manner) return { ways: ["quiet", "normal", "urgent"], question: "Choose below: Send, or Send urgently." };
  if (isAsker(page)) return { ways: ["quiet", "plain"] };
  if (needsChoice(page) || (promises && offers(page, "take")))
    return { ways: ["take", "plain"], question: "Choose below whether you take this page." };
  return { ways: simple && mayAnswerAndFinish(page) ? ["plain", "finish"] : [] };
}

export const mayAnswerAndFinish = (page: Page): boolean =>
  !isAsker(page) && offers(page, "finish") && page.work.alert !== "changed" && !page.work.continues_to;
