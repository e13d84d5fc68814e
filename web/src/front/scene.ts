import type { Entry } from "../engine/display";
import type { ClientState, Frame } from "../engine/types";
import { type FigureFrame, type FigureMember, quorumSize } from "../shared/figure/frame";
import { millisecond } from "../shared/time";

/** What the front page renders: the engine's latest frame, and the recent events that it still mentions. */
export interface Scene {
  frame: FigureFrame;
  /** The members that the visitor has isolated. The links can't tell: isolating four also cuts off the fifth. */
  isolated: readonly number[];
  /** The leader that can commit entries, if any. */
  leader?: FigureMember | undefined;
  /** The highest count at the visitor's last click. */
  countAtClick: number;
  /** The members that the last click has reconnected, and whether the cluster was stopped before. */
  returned: readonly number[];
  wasStopped: boolean;
  /** A write that an isolated leader could not commit, and whether a later leader has replaced it. */
  stranded?: { member: number; entry: Entry; replaced: boolean } | undefined;
  /** The client whose compare-and-swap has just failed, and when. */
  failure?: { client: string; at: number } | undefined;
}

/** How long a scene keeps a failed compare-and-swap, in simulated time. */
const failureTime = 30 * millisecond;

/** Returns the highest value of the counter at any member. */
export function highestCount(frame: FigureFrame): number {
  return Math.max(...frame.members.map((m) => Number(m.value ?? 0)));
}

/** Whether the visitor has left less than a majority connected. */
export function isStopped({ frame, isolated }: Pick<Scene, "frame" | "isolated">): boolean {
  return frame.members.length - isolated.length < quorumSize(frame);
}

/** Returns the connected candidates of an election that is still open, highest term first. */
export function candidates({ frame, isolated, leader }: Scene): FigureMember[] {
  const running = frame.members.filter((m) => !leader && m.role === "candidate" && !isolated.includes(m.id));
  return running.sort((a, b) => b.term - a.term);
}

/** Returns the scene that follows `before`, for the engine's next frame. */
export function nextScene(before: Scene, frame: Frame, isolated: readonly number[]): Scene {
  const scene = { ...before, frame, isolated, leader: frame.members.find((m) => m.id === frame.leader) };

  // The visitor's last click is forgotten after two more increments.
  if (isolated !== before.isolated) {
    scene.returned = before.isolated.filter((id) => !isolated.includes(id));
    scene.countAtClick = highestCount(frame);
  }
  if (highestCount(frame) > scene.countAtClick + 2) [scene.returned, scene.wasStopped] = [[], false];
  scene.wasStopped ||= isStopped(scene);
  scene.stranded = nextStranded(scene, frame);

  const failed = frame.clients.find((c, i) => hasFailed(c) && !hasFailed(before.frame.clients[i]));
  if (failed && before !== initialScene) scene.failure = { client: failed.name, at: frame.time };
  if (scene.failure && frame.time - scene.failure.at >= failureTime) scene.failure = undefined;
  return scene;
}

const hasFailed = (client?: ClientState) => client?.outcome === "failed" && client.request === "";

/** Follows a stranded write. Once it is replaced, it stays as long as its member counts as just reconnected. */
function nextStranded({ stranded, returned }: Scene, frame: Frame): Scene["stranded"] {
  if (stranded?.replaced) return returned.includes(stranded.member) ? stranded : undefined;
  if (!stranded) {
    const member = frame.members.find((m) => m.stranded && m.isolated && m.role === "leader");
    const entry = member?.log.at(-1);
    return member && entry && { member: member.id, entry, replaced: false };
  }

  const member = frame.members.find((m) => m.id === stranded.member);
  if (member?.stranded) return stranded;
  const isKept = member?.log.some((e) => e.index === stranded.entry.index && e.term === stranded.entry.term);
  return isKept ? undefined : { ...stranded, replaced: true };
}

/** Returns the state of member `id` to show until the engine has loaded. S1 is the leader. */
function placeholderMember(id: number): FigureMember {
  const timer = { timerFrom: 0, timerUntil: 100 };
  const role = id === 1 ? "leader" : "follower";
  return { id, name: `S${id}`, role, term: 1, value: "17", ...timer, log: [], commit: 0 };
}

/** Returns an idle client to show until the engine has loaded. */
function placeholderClient(name: string) {
  const last = { request: "", since: 0, serializable: false, outcome: "pending", response: "" } as const;
  return { name, member: 1, ...last, paused: false };
}

/** The request that is pending when the demo starts. */
const firstIncrement = { request: "increment", latest: { request: ["if 17, make it 18", "if 17, then 18"] } };

/** The static cluster state that the front page shows until the WebAssembly simulator has loaded. */
export const initialScene: Scene = {
  frame: {
    time: 15,
    blockedLinks: [],
    messages: [],
    clients: [{ ...placeholderClient("A"), ...firstIncrement }, placeholderClient("B")],
    members: [1, 2, 3, 4, 5].map(placeholderMember),
  },
  isolated: [],
  leader: placeholderMember(1),
  countAtClick: 17,
  returned: [],
  wasStopped: false,
};
