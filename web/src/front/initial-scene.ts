import type { ShownMember } from "../shared/figure/frame";
import type { Scene } from "./demo";

const number = "17";

function member(id: number): ShownMember {
  const timer = { timerFrom: 0, timerUntil: 100 };
  const role = id === 1 ? "leader" : "follower";
  return { id, name: `S${id}`, role, term: 1, value: number, ...timer, log: [], commit: 0 };
}

function client(name: string) {
  const last = { request: "", since: 0, serializable: false, outcome: "succeeded", response: "" } as const;
  return { name, member: 1, ...last, paused: false };
}

/** The scene to show until the engine has loaded: the first frame, without its messages. */
export const still: Scene = {
  frame: {
    time: 15,
    blockedLinks: [],
    messages: [],
    clients: [client("A"), client("B")],
    members: [1, 2, 3, 4, 5].map(member),
  },
  off: [],
  leader: 1,
  lonely: undefined,
  sentence: { strong: "S1 leads.", rest: "It adds one when a client asks, and the others copy it." },
  asked: new Map([["A", { is: 17, becomes: 18 }]]),
};
