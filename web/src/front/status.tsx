import type { FigureMember } from "../shared/figure/frame";
import { candidates, isStopped, type Scene } from "./scene";

/** A bold opening, followed by plain text. */
type Sentence = [strong: string, rest: string];

/** The sentence that says what the five members are doing. */
export function Status({ scene }: { scene: Scene }) {
  const { leader, isolated } = scene;
  const withLeader = isolated.length > 0 ? partitioned : connected;
  const [strong, rest] = leader && !isStopped(scene) ? withLeader(scene, leader) : leaderless(scene);
  return (
    <p class="state" aria-live="polite">
      <b>{strong}</b> {rest}
    </p>
  );
}

function leaderless(scene: Scene): Sentence {
  if (isStopped(scene)) {
    const rest = "A change needs 3 of the 5, and no 3 are connected. Nothing is lost: reconnect them.";
    return ["You have stopped them.", rest];
  }

  const running = candidates(scene).map((m) => m.id);
  if (running.length > 1) return [`${names(running)} ask for votes.`, "To lead, one needs three of five."];
  if (running.length > 0) return [`${names(running)} asks for votes.`, "To lead, it needs three of five."];

  const [former] = scene.frame.members.filter((m) => m.role === "leader").sort((a, b) => b.term - a.term);
  return former && scene.isolated.includes(former.id)
    ? [`${former.name} is isolated.`, "The others no longer receive its heartbeats."]
    : ["They need a new leader.", "The first member to time out asks the others for votes."];
}

function partitioned({ frame, isolated, countAtClick }: Scene, leader: FigureMember): Sentence {
  const [majority, are, have] = isolated.length > 1 ? ["Three", "are", "have"] : ["Four", "is", "has"];
  const count = Number(leader.value ?? 0) > countAtClick ? "keep counting" : "can keep counting";
  const who = names(isolated);
  return frame.members.some((m) => m.role === "leader" && isolated.includes(m.id))
    ? [`${leader.name} leads now.`, `${majority} ${count}. ${who} ${have} no majority and can't write.`]
    : [`${who} ${are} isolated.`, `The other ${majority.toLowerCase()} are a majority, and ${count}.`];
}

function connected(
  { frame, stranded, wasStopped, returned, failure }: Scene,
  leader: FigureMember,
): Sentence {
  if (stranded?.replaced) {
    const rest = "Its last +1 was never committed, so the new leader's log overwrites it.";
    return [`S${stranded.member} is back.`, rest];
  }
  if (wasStopped) return [`${leader.name} leads.`, "They continue where they stopped: nothing was lost."];

  const [back, another] = frame.members.filter((m) => returned.includes(m.id) && m !== leader);
  if (back && !another) {
    return back.role === "follower" && back.term === leader.term
      ? [`${back.name} is back.`, `It follows ${leader.name}, and copies its log.`]
      : [`${back.name} is back.`, `It has yet to learn that ${leader.name} leads.`];
  }

  if (failure) {
    const rest = "The number has changed since it was read. Nothing is written, and the client retries.";
    return [`Client ${failure.client}'s swap fails.`, rest];
  }
  return [`${leader.name} leads.`, "It adds one when a client asks, and the others copy it."];
}

/** Formats member IDs as in "S1, S2 and S4". */
function names(ids: readonly number[]): string {
  const list = ids.toSorted().map((id) => `S${id}`);
  return list.length > 1 ? `${list.slice(0, -1).join(", ")} and ${list.at(-1)}` : list.join();
}
