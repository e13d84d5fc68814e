// The words for the moves of a level. teach/level defines them, such as "crash S1" and "write Ann sushi S1".
import type { Level } from "../../engine/level";
import type { Page } from "../../engine/raft-page";
import type { IconName } from "../../shared/figure/targets";

/** For each verb: its icon, its name in a member's menu, and a sentence in which # is the member. */
const verbs: Record<string, [IconName, string, string]> = {
  cut: ["cut", "Cut off", "Cut # off"],
  split: ["cut", "Move to the other side", "Move # to the other side"],
  join: ["join", "Reconnect", "Reconnect #"],
  crash: ["crash", "Crash", "Crash #"],
  restart: ["restart", "Restart", "Restart #"],
  reboot: ["crash", "Crash and restart", "Crash and restart #"],
  ask: ["ask", "Ask for votes", "Let # ask for votes"],
  wait: ["play", "", "Let the messages arrive"],
  retry: ["restart", "", "Let the clients try again"],
};

export interface Move {
  id: string;
  icon: IconName;
  /** The member that it is made at, and the client that makes it. Either may be "". */
  member: string;
  client: string;
  /** Its name on the member's menu or the client's card, and its name anywhere else. */
  short: string;
  text: string;
  /** A request's name on the client's menu, which includes the member, and its `text` without the member. */
  request?: { label: string; text: string };
}

export function parseMove(id: string, level?: Level): Move {
  const [verb = "", ...words] = id.split(" ");
  const member = words.at(-1) ?? "";
  const [client = "", value] = words;
  const request = (icon: IconName, short: string, label: string, text: string): Move => ({
    id,
    icon,
    member,
    client,
    short,
    text: `${text} at ${member}`,
    request: { label: `${label} at ${member}`, text },
  });
  if (verb === "read") return request(verb, "Read the plan", "Read", `Let ${client} read`);

  if (verb === "write") {
    const isSideDish = level?.clients.some((c) =>
      c.writes?.some((w) => w.value === value && w.key !== "lunch"),
    );
    const [short, text] = isSideDish
      ? [`Add ${value}`, `add ${value}`]
      : [`Write ${value}`, `write ${value}`];
    return request(verb, short, short, `Let ${client} ${text}`);
  }

  const [icon, short, text] = verbs[verb] ?? ["play", id, id];
  return { id, icon, member, client: "", short, text: text.replace("#", member) };
}

/** Returns the name of a move in a level or a recording. A replay may send a request to another member. */
export function describeMove(id: string, page: Page, level: Level | undefined, isReplay = false): string {
  if (!level) return page.marks?.[Number(id)] ?? "";
  const { text, request } = parseMove(id, level);
  return isReplay && request ? request.text : text;
}

/** Returns moves as a parameter of a link, in the form that `castaway grade` reads. */
export const formatMoves = (moves: readonly string[]) => moves.join(".").replaceAll(" ", "-");

export const parseMoves = (text: string | null) => (text ? text.replaceAll("-", " ").split(".") : []);
