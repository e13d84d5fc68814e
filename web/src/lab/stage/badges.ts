import type { Member, MemberKind } from "../../engine/display";
import { millisecond, second } from "../../shared/time";

/** A short label for an abnormal condition of a member. */
interface Badge {
  text: string;
  tone: "bad" | "warn";
}

/** The badge text for each voting status. Ordinary voters get no badge. */
const kindLabels: Record<MemberKind, string> = {
  voter: "",
  learner: "learner",
  joining: "joining",
  leaving: "leaving",
  outsider: "not a member",
};

/** The smallest clock offset for which a member gets a warning badge. */
const minClockOffset = 10 * millisecond;

/** The smallest clock drift, in parts per million, for which a member gets a warning badge. */
const minClockDrift = 1000;

/**
 * Returns labels for the abnormal conditions of `m`, such as "paused" or "disk full", most serious first.
 */
export function memberBadges(m: Member): Badge[] {
  const list: Badge[] = [];
  const add = (text: string, tone: Badge["tone"]) => text !== "" && list.push({ text, tone });
  if (m.paused) add("paused", "warn");
  add(m.lostLog ? "lost data" : "", "bad");
  add(m.diskState ? `disk ${m.diskState}` : "", "bad");
  add(m.role === "follower" && m.kind === "learner" ? "" : kindLabels[m.kind], "warn");
  add(describeClock(m), "warn");
  return list;
}

/** Returns the badge text for a member's clock drift or offset, or "" if both are negligible. */
function describeClock(m: Pick<Member, "clockOffset" | "clockRate">): string {
  if (Math.abs(m.clockRate) >= minClockDrift) return `clock ${formatClockRate(m.clockRate)}`;
  if (Math.abs(m.clockOffset) >= minClockOffset) return `clock ${formatClockOffset(m.clockOffset)}`;
  return "";
}

/** Formats a clock offset given in nanoseconds: "+500 ms", "−2.5 s". */
export function formatClockOffset(offset: number): string {
  const size = Math.abs(offset);
  const text = size < second ? `${Math.round(size / millisecond)} ms` : `${Math.round(size / 1e8) / 10} s`;
  return `${offset < 0 ? "−" : "+"}${text}`;
}

/** Formats a clock's drift as a factor: "× 1.5" for 500,000 ppm. */
export function formatClockRate(rate: number): string {
  return `× ${Math.round((1 + rate / 1e6) * 1000) / 1000}`;
}
