import type { FigureFrame, FigureMember } from "../shared/figure/frame";
import type { LastSwaps } from "./clients";
import type { Sentence, StrandedEntry } from "./narrator";

/** The state that the front page renders: the cluster, its annotations, and the status sentence. */
export interface Scene {
  frame: FigureFrame;
  isolated: readonly number[];
  /** The leader among the connected members, 0 for none. */
  leader: number;
  stranded: StrandedEntry | undefined;
  sentence: Sentence;
  lastSwaps: LastSwaps;
}

/** The value of the demo's replicated counter that is shown until the simulator has loaded. */
const initialValue = "17";

/** Returns the state of member `id` to show until the engine has loaded. S1 is the leader. */
function placeholderMember(id: number): FigureMember {
  const timer = { timerFrom: 0, timerUntil: 100 };
  const role = id === 1 ? "leader" : "follower";
  return { id, name: `S${id}`, role, term: 1, value: initialValue, ...timer, log: [], commit: 0 };
}

/** Returns an idle client to show until the engine has loaded. */
function placeholderClient(name: string) {
  const last = { request: "", since: 0, serializable: false, outcome: "succeeded", response: "" } as const;
  return { name, member: 1, ...last, paused: false };
}

/** The static cluster state that the front page shows until the WebAssembly simulator has loaded. */
export const initialScene: Scene = {
  frame: {
    time: 15,
    blockedLinks: [],
    messages: [],
    clients: [placeholderClient("A"), placeholderClient("B")],
    members: [1, 2, 3, 4, 5].map(placeholderMember),
  },
  isolated: [],
  leader: 1,
  stranded: undefined,
  sentence: { strong: "S1 leads.", rest: "It adds one when a client asks, and the others copy it." },
  lastSwaps: new Map([["A", { expected: 17, next: 18 }]]),
};
