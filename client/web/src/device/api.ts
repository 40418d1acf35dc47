// The requests that the pages use, with the shapes of docs/integrator/agent.md.

export type Lane = "routine" | "urgent" | "stat";
export type Progress = "waiting" | "sent" | "delivered" | "read" | "expired" | "refused";

export interface State extends Profile {
  enrolled: boolean;
  user: string;
  device: string;
  online: boolean;
  why: string;
  waiting: number;
  waiting_stat: number;
  unread: number;
  locked: boolean;
  pin: boolean;
  pin_required: boolean;
  pin_length_min: number;
  idle_lock_s: number;
  /** The authenticator's credential, if a face or finger unlocks. */
  biometric?: string;
  refused: string;
  obstacle?: "unknown-device" | "held" | "share-lost";
  epoch?: number;
  clock_offset: number;
}

export interface Profile {
  name?: string;
  title?: string;
  department?: string;
  phone?: string;
  off_duty?: boolean;
  off_duty_until?: number;
  cover?: string;
  cover_name?: string;
}

export interface Member {
  person: string;
  name?: string;
  state: Progress;
  time: number;
  error?: string;
  warning?: string;
  notified?: boolean;
  outsider?: boolean;
}

export interface Person {
  person: string;
  name?: string;
}

export interface Reachability extends Person {
  phone?: string;
  warning?: "no-device" | "locked" | "unreachable" | "unknown";
  off_duty?: boolean;
}

/** Without `verified`, only the cluster says that the person gave this answer. */
export type Statement = Person & { time: number; verified?: boolean };

export type GroupMember = Profile & { user: string; owner: boolean };

export interface Group {
  id: string;
  /** The name, or the other members' names until this device learns it. */
  title: string;
  named: boolean;
  member: boolean;
  owner: boolean;
  members: number;
  people?: GroupMember[];
}

export type Outcome = "undelivered" | "removed" | "read" | "unconfirmed";

/** All but `time` are only for the user's own messages. */
export interface Recall {
  time: number;
  outcome?: Outcome | "cancelled";
  counts?: Record<Outcome, number>;
  people?: { person: string; name?: string; outcome: Outcome }[];
  partial?: boolean;
  /** It was passed on or quoted, and not every copy may be gone. */
  copies?: boolean;
}

/** Without `key`, the quoted message is not on this device. */
export interface Quote {
  from: string;
  from_name?: string;
  key?: number;
  text?: string;
  mine?: boolean;
  cut?: boolean;
  photo?: boolean;
  recalled?: boolean;
  withdrawn?: boolean;
  unauthenticated?: boolean;
}

export interface Thread {
  page: Message;
  replies: number;
  reply_to: number;
  chat: string;
  people: (Person & Profile)[];
  /** A reply should go to `people`, and not to the conversation's address. */
  to_people: boolean;
  /** In a team: who outside it takes part. */
  pagers?: Pager[];
}

export interface Message {
  key: number;
  id: string;
  chat: string;
  from: string;
  from_name?: string;
  mine: boolean;
  text: string;
  photo?: { width: number; height: number };
  written: number;
  /** When the cluster accepted it; for the user's own message, when it was written. */
  time: number;
  received?: number;
  claimed?: number;
  lane: Lane;
  sealing: "device" | "gateway" | "plain";
  state: Progress | "new" | "unreadable";
  error?: string;
  reason?: string;
  warning?: string;
  notice?: string;
  people?: Member[];
  reach?: { all: number; delivered: number; read: number; failed: number };
  new?: boolean;
  changed?: boolean;
  direct?: boolean;
  missing?: boolean;
  unauthenticated?: boolean;
  replaced?: boolean;
  late?: boolean;
  /** The lane of a newer message that arrived first. */
  overtaken?: Lane;
  overtaken_elsewhere?: boolean;
  /** It was resent because it was unread on a lost device, where its correction may remain. */
  recovered?: boolean;
  non_member?: boolean;
  notified?: boolean;
  acknowledgeable?: boolean;
  acknowledged?: Statement & {
    by: "recipient" | "cover" | "delivery";
    unsent?: "queued" | "refused";
    notice_only?: boolean;
  };
  declinable?: boolean;
  declined_here?: { time: number; unsent?: "queued" | "unavailable" | "refused" };
  declined?: Statement[];
  takers?: Statement[];
  /** The user took this page or was forwarded it, and it is not done. */
  taken?: boolean;
  /** In `role_pages`: it certainly needs attention. */
  open?: boolean;
  done?: Statement;
  page?: { from: string; id: string };
  quote?: Quote;
  to?: Person[];
  forwarded_to?: Person[];
  passed_by?: Person;
  passed_to?: Person[];
  /** The user has forwarded it. Their Done then only clears their own list. */
  handed_on?: boolean;
  /** To whom anybody has forwarded the user's own page. */
  forwards?: (Person & { read: boolean })[];
  closed?: { time: number; by?: "sender" };
  closable?: boolean;
  closing?: { time: number; unsent: "queued" | "unavailable" | "refused" };
  delayed?: { dismissed: boolean; phone?: string };
  unreached?: boolean;
  recalled?: Recall;
  withdrawn?: { reason: "recalled" | "cancelled" | "replaced"; time: number };
  overdue?: { told: Peer[]; dismissed: boolean; restored?: boolean; phone?: string };
  /** For the user's open STAT: the newest outcomes of each address that was called or sent a text. */
  rings?: (Peer & { call?: string; text?: string })[];
  cover?: { sender: Peer; to: Peer; time: number; followed?: boolean };
  addressed?: Peer;
  as_role?: Peer;
  as_cover?: boolean;
  planned?: Person[];
  told?: Peer[];
  service?:
    | { kind: "role" | "role-ended" | "message"; role: Peer; until?: number; sender?: Peer }
    | { kind: "unreached" | "flood"; sender: Peer; to?: Peer; time?: number }
    // The device wrote these, and `text` says what a restore has changed.
    | { kind: "role-ended"; role: Peer; sender?: undefined; restored: true }
    | { kind: "duty"; sender?: undefined; restored: true };
  group?: Group;
  /** It is a line about the group's members, and `text` is its sentence. */
  change?: string;
}

/** `chat` is `@user`, `#team` or `%role`. */
export interface Peer extends Profile {
  chat: string;
  group?: Group;
}

export interface Role extends Peer {
  holder?: Person;
  /** When the holder next changes. */
  until?: number;
  mine: boolean;
  eligible?: boolean;
  next?: Person;
  candidates?: Person[];
}

export type Pager = Peer & { automated?: boolean };

export interface Chat extends Peer {
  unread: number;
  stat: boolean;
  urgent: boolean;
  /** Those outside the team who paged it and await a reply. */
  pagers?: Pager[];
  changed?: boolean;
  reused?: number;
  last: Message;
  /** The newer message that overtook `last`. */
  preview?: Message;
}

/** A list of STAT messages is absent if it would be empty. */
export interface Lists {
  chats: Chat[];
  unacknowledged?: Message[];
  overdue?: Message[];
  delayed?: Message[];
  taken?: Message[];
  awaiting?: Message[];
  unanswered?: Message[];
  role_pages?: Message[];
}

export interface PushStatus {
  state: "unconfigured" | "off" | "denied" | "on" | "gone" | "refused" | "unreachable";
  testing?: boolean;
  server_key?: string;
}

/** The numbers from which the user is called about a STAT. */
export interface Callers {
  numbers: string[];
  /** One of them has not been dismissed. */
  new: boolean;
}

export interface Contact extends Profile {
  user: string;
  safety: string;
  verified: boolean;
  changed: boolean;
}

export interface Directory {
  people: (Profile & { user: string; reachable: boolean; similar?: boolean })[];
  teams: { team: string; name?: string; members: number; phone?: string }[];
  roles: Role[];
  more: boolean;
  partial: boolean;
}

type Nothing = Record<string, never>;

/** Each request's members and its reply. */
export interface Requests {
  state: [Nothing, State];
  link: [{ link: string }, { user: string }];
  enrol: [{ link: string; pin?: string }, unknown];
  unlock: [{ pin?: string; secret?: string; check: true }, unknown];
  biometric: [{ pin: string; credential: string; secret: string } | Nothing, unknown];
  pin: [{ old?: string; new: string }, unknown];
  chats: [Nothing, Lists];
  acknowledge: [{ key: number }, unknown];
  decline: [{ key: number }, unknown];
  close: [{ key: number }, unknown];
  dismiss: [{ key: number }, unknown];
  recall: [{ key: number }, unknown];
  previewed: [{ key: number }, unknown];
  duty: [{ off_duty: boolean; cover?: string; until?: number }, unknown];
  drafts: [Nothing, { chats: string[] }];
  draft: [{ chat: string; draft?: object | null; photo?: string }, { draft?: object; photo?: string }];
  profile: [{ user: string }, Profile];
  callers: [{ dismiss?: true; refresh?: true }, Callers];
  push: [{ subscription?: unknown; app?: string; denied?: boolean; test?: true }, PushStatus];
  messages: [{ chat: string; before?: number; count: number }, { messages: Message[] }];
  message: [{ id: string }, { message: Message }];
  send: [
    {
      to?: string;
      team?: string;
      also?: string[];
      text: string;
      lane: Lane;
      photo?: string;
      personal?: boolean;
      ends_draft?: true;
      reply_to?: number;
      quote?: boolean;
      people?: string[];
    },
    { message: Message },
  ];
  thread: [{ key: number } | { chat: string }, { thread?: Thread }];
  forward: [{ key: number; to: string; text?: string }, { message: Message }];
  done: [{ key: number }, unknown];
  plain: [{ id: string }, unknown];
  photo: [{ key: number }, { data: string }];
  read: [{ chat: string; from: number; until: number }, unknown];
  delete: [{ chat: string; keep_open?: true }, { waiting: number; open?: boolean }];
  search: [{ text: string; count: number }, { messages: Message[] }];
  direct: [{ user?: string; device?: string; signal?: string; open?: boolean; frame?: string }, { devices?: number }];
  directory: [{ text: string; count: number }, Directory];
  group: [
    { action?: "create" | "add" | "remove" | "owner" | "leave"; group?: string; name?: string; users?: string[] },
    { chat: string; group: Group },
  ];
  groups: [Nothing, { groups: Group[] }];
  role: [{ role: string; take?: true; holder?: string; until?: number }, Role];
  roles: [{ after?: string }, { roles: Role[]; partial: boolean; next?: string }];
  reach: [{ users: string[] }, { people: Reachability[] }];
  steps: [{ role: string }, { steps: Peer[] }];
  plan: [{ chat: string }, { people: (Person & { text: boolean })[] }];
  contacts: [Nothing, { contacts: Contact[] }];
  verify: [{ user: string; verified: boolean; safety: string }, unknown];
}

export const hasDeclined = ({ declined_here: own }: Message): boolean => !!own && (own.unsent ?? "queued") === "queued";
export const isUnread = (message: Message): boolean => message.state === "new" || message.new === true;

/** Changes with a message's content, which an authentic or a readable copy can replace. */
export const versionOf = ({ key, id, state, replaced }: Message): string => [key, id, state === "unreadable", replaced].join();

export const hasFailed = ({ state }: Message): boolean => state === "refused" || state === "expired";
