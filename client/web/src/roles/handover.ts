// Which pages go with a role when it changes hands, and whether they arrived.
import { type Message, offers, type Page, type Role } from "../device/api";
import { reason } from "../errors";

/** The user's unfinished pages that can be forwarded. One that follows its role is not, because its forward would be void. */
export const passable = (pages: Message[] = []): Message[] => pages.filter(({ work }) => work?.hand_over === "forward");

/** The pages that somebody has forwarded to the user, and that wait to be taken. */
export const forwardedIn = (pages: Page[]): Page[] => pages.filter((page) => page.work.forwarded_by && offers(page, "take"));

export const isFor = ({ addressed }: Message, role: Pick<Role, "chat">): boolean => addressed?.chat === role.chat;

/** Whether a page may go with the role by itself. The device cannot tell that of one that has only been opened. */
export const mayFollow = (page: Message, role: Pick<Role, "chat">): boolean =>
  isFor(page, role) && page.work?.untaken === true && !page.work.answered;

/** The pages of a role that its present holder has not been given. */
export const leftOver = (pages: Message[] | undefined, role: Pick<Role, "chat" | "holder">): Message[] =>
  passable(pages).filter(
    (page) => isFor(page, role) && !(page.handed_on && page.passed_to?.some(({ person }) => person === role.holder?.person)),
  );

/** The unfinished pages that have not been forwarded, and are not `going` to be. */
export const staying = (pages: Message[] | undefined, going: Message[]): Message[] =>
  passable(pages).filter((page) => !page.handed_on && !going.includes(page));

/** A forward names only the person, so it may have been meant for any role that the user held. */
const mayBeFor = (page: Message, role: Pick<Role, "chat">): boolean =>
  isFor(page, role) || Boolean(page.passed_by ?? page.work?.forwarded_by);

/** The roles that ended with pages still open, according to the cluster's notices. The app may have been closed then. */
export function endedWithPages(notices: Message[], pages: Message[] | undefined): Role[] {
  const roles = new Map<string, Role>();
  for (const { service, written } of notices) {
    if (service?.kind !== "role-ended") continue;
    const hasOpen = staying(pages, []).some((page) => mayBeFor(page, service.role) && page.time <= written);
    if (hasOpen) roles.set(service.role.chat, { ...service.role, mine: false });
  }
  return [...roles.values()];
}

/** Why the message that forwards a page will not reach `holder`, or "". The thread's other people get it too. */
export function forwardFailure(forward: Message, holder: string): string {
  const { state, error = "" } = forward.people?.find(({ person }) => person === holder) ?? forward;
  return state === "refused" || state === "expired" ? reason(error, "It was not delivered") : "";
}
