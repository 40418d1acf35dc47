// Which pages go with a role when it changes hands, and whether they arrived.
import type { Lists, Message, Role } from "../device/api";
import { reason } from "../errors";

/** What the user has taken, and the last shift's other pages to their roles. */
export const pagesOf = ({ taken = [], role_pages = [] }: Partial<Lists> = {}): Message[] => [
  ...taken,
  ...role_pages.filter((page) => !page.taken && !page.done),
];

/** Nothing shows whether any other page is settled, so only they can choose it. */
const isOpen = (page: Message): boolean => page.taken === true || page.open === true;

/** The device forwards neither what was taken back nor what was written in a group. */
export const passable = (taken: Message[] = []): Message[] =>
  taken.filter(({ recalled, withdrawn, group }) => !recalled && !withdrawn && !group);

export const isFor = ({ addressed }: Message, role: Pick<Role, "chat">): boolean => addressed?.chat === role.chat;

/** The pages of a role that its present holder has not been given. */
export const leftOver = (taken: Message[] | undefined, role: Pick<Role, "chat" | "holder">): Message[] =>
  passable(taken).filter(
    (page) =>
      isFor(page, role) && isOpen(page) && !(page.handed_on && page.passed_to?.some(({ person }) => person === role.holder?.person)),
  );

/** The roles that ended with pages still open, according to the cluster's notices. The app may have been closed then. */
export function endedWithPages(notices: Message[], taken: Message[] | undefined): Role[] {
  const roles = new Map<string, Role>();
  for (const { service, written } of notices) {
    if (service?.kind !== "role-ended") continue;
    const hasOpen = passable(taken).some((page) => isFor(page, service.role) && isOpen(page) && !page.handed_on && page.time <= written);
    if (hasOpen) roles.set(service.role.chat, { ...service.role, mine: false });
  }
  return [...roles.values()];
}

/** Why the message that forwards a page will not reach `holder`, or "". The thread's other people get it too. */
export function forwardFailure(forward: Message, holder: string): string {
  const { state, error = "" } = forward.people?.find(({ person }) => person === holder) ?? forward;
  return state === "refused" || state === "expired" ? reason(error, "It was not delivered") : "";
}
