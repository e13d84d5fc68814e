import { type ComponentChildren, Fragment } from "preact";
import type { Check, Message, Topic } from "../../engine/lesson";
import type { BlockedLink, Member } from "../../engine/types";
import { noBreakEquations } from "../prose";
import { ConfigurationList, classes, EntryBox, MemberBadge, Status, Track } from "./logs";
import { type LogRow, layOutPartitions, visibleIndexes } from "./logs-layout";

interface ReplicationProps {
  members: readonly Member[];
  blocked: readonly BlockedLink[];
  messages: readonly Message[];
  /** The content of each member's state machine. */
  stores: readonly string[];
  /** What to draw besides the logs. */
  topics: readonly Topic[];
  /** The ID of the message that the reader has picked, if any. */
  picked?: number | undefined;
  onMessage?: ((id: number) => void) | undefined;
}

/** The latest request and reply between two rows, and whether the row that responds is the lower one. */
interface Lane {
  request?: Message | undefined;
  reply?: Message | undefined;
  down: boolean;
}

export const isMoving = (m: Message) => m.state === "in flight" || m.state === "held";

/**
 * Returns the lane below the row `gap`. A message belongs to the lane beside the member that responds, on the
 * side of the member that asks, so one leader or candidate has a lane for each of the others.
 */
export function laneBelow(gap: number, ids: readonly number[], messages: readonly Message[]): Lane {
  const rows = (m: Message) => (m.reply ? [m.to, m.from] : [m.from, m.to]).map((id) => ids.indexOf(id));
  const isDown = (m: Message) => (rows(m)[0] ?? 0) < (rows(m)[1] ?? 0);
  const own = messages.filter((m) => rows(m)[1] === (isDown(m) ? gap + 1 : gap));

  // What is on its way comes first. Afterwards, the entries say more than the heartbeat that followed them.
  const rank = (m: Message) =>
    ["lost", "delivered", "delivered entries", "held", "in flight"].indexOf(
      m.state === "delivered" && m.entries.length > 0 ? "delivered entries" : m.state,
    );
  const best = (list: Message[]) => list.toSorted((a, b) => rank(a) - rank(b)).at(-1);
  const first = best(own.filter(isMoving)) ?? best(own.filter((m) => !m.reply)) ?? own.at(-1);
  if (!first) return { down: true };

  const pair = own.filter((m) => String(rows(m)) === String(rows(first)));
  const reply = best(pair.filter((m) => m.reply));
  const requests = pair.filter((m) => !m.reply);
  const isAnswered = reply?.state === "in flight" && !requests.some(isMoving);
  const request = isAnswered ? requests.at(-1) : best(requests);
  // A reply that has arrived must not seem to answer a later request, or one that is still on its way.
  const isOutdated = reply && request && !isMoving(reply) && (reply.id < request.id || isMoving(request));
  return { request, reply: isOutdated ? undefined : reply, down: isDown(first) };
}

/** The members with their logs and state machines, and the messages that travel between them. */
export function Replication(props: ReplicationProps) {
  const { members, topics } = props;
  const shows = (topic: Topic) => topics.includes(topic);
  const indexes = visibleIndexes(members, undefined, shows("votedFor") ? 4 : 5);
  const ids = members.map((m) => m.id);
  const lanes = shows("term") ? ids.slice(1).map((_, gap) => laneBelow(gap, ids, props.messages)) : [];
  const { lines, notes } = layOutPartitions(members, shows("term") ? props.blocked : []);
  const leader = members.filter((m) => m.role === "leader").sort((a, b) => b.term - a.term)[0];
  const kind = classes(
    members.length > 3 && "dense",
    shows("votedFor") && "votes",
    !shows("term") && "plain",
  );
  return (
    <div class="logs-box">
      <div class={`logs replication ${kind}`} style={{ "--indexes": indexes.length }}>
        <div class="logs-head" hidden={!shows("log")}>
          <span>{shows("term") ? "index" : "write"}</span>
          <span class="logs-track">
            {indexes.map((i) => (
              <span key={i}>{i}</span>
            ))}
          </span>
          {shows("store") && <span class="r-store">{shows("lastApplied") ? "state machine" : "data"}</span>}
        </div>
        {members.map((member, i) => {
          const lane = lanes[i];
          const peer = shows("nextIndex") ? leader?.peers?.find((p) => p.id === member.id) : undefined;
          const check = [lanes[i - 1], lane]
            .map((l) => l?.request)
            .find((m) => m?.to === member.id && m.state !== "lost")?.check;
          const row = drawnRow(member, shows);
          return (
            <Fragment key={member.id}>
              <div class={classes("logs-row", member.kind, check?.passes ? "passes" : "fails")}>
                <MemberBadge row={row} />
                {shows("votedFor") && (
                  <Variable name="votedFor" value={member.vote ? `S${member.vote}` : "none"} />
                )}
                {!shows("log") && <Variable name="currentTerm" value={member.term} />}
                {shows("log") && (
                  <Track
                    row={row}
                    indexes={indexes}
                    marks={check?.against ? [{ member: member.id, index: check.against, text: "" }] : []}
                    peer={peer}
                    post={shows("commitIndex")}
                  />
                )}
                {shows("store") && (
                  <StateMachine member={member} content={props.stores[i]} applied={shows("lastApplied")} />
                )}
                <Status row={row} partition={notes[i] ?? ""} labelsDisk={shows("disk") && i === 0}>
                  {shows("commitIndex") && member.commit === 0 && member.role !== "down" && (
                    <b class="r-uncommitted">commitIndex 0</b>
                  )}
                  {peer && (
                    <span class="r-progress">
                      {leader?.name} notes: <b>matchIndex {peer.match}</b>, <b>nextIndex {peer.next}</b>
                    </span>
                  )}
                </Status>
              </div>
              {lane && <MessageLane {...props} lane={lane} indexes={indexes} cut={lines.includes(i + 1)} />}
            </Fragment>
          );
        })}
        <ConfigurationList rows={members} indexes={indexes} />
      </div>
    </div>
  );
}

/** Returns a member without the fields that the figure does not draw. */
function drawnRow(member: Member, shows: (topic: Topic) => boolean): LogRow {
  const { role, term, durable, missing, diskState, ...rest } = member;
  const shown = shows("term") ? { role, term } : role === "down" && { role };
  return { ...rest, ...shown, ...(shows("disk") && { durable, missing: missing ?? 0 }) };
}

function Variable({ name, value }: { name: string; value: string | number }) {
  return (
    <span class="r-variable">
      <small>{name}</small> <b>{value}</b>
    </span>
  );
}

function StateMachine(props: { member: Member; content: string | undefined; applied: boolean }) {
  const { member, content } = props;
  const isDown = member.role === "down";
  return (
    <span class={classes("r-store r-machine", isDown && "down")}>
      {content ? <b>{noBreakEquations(content)}</b> : <small>{isDown ? "down" : "empty"}</small>}
      {props.applied && !isDown && <small>lastApplied {member.applied}</small>}
    </span>
  );
}

type LaneProps = ReplicationProps & { lane: Lane; indexes: number[]; cut: boolean };

/** The cards of a lane. Entries stand in their own columns, and a guide leads to the entry that is checked. */
function MessageLane(props: LaneProps) {
  const { lane, indexes, topics } = props;
  const { request, reply } = lane;
  // Grid line 2 begins the column of votedFor, which doubles as the place before the first index.
  const column = (index: number) => 3 + Math.max(-1, Math.min(indexes.length - 1, index - (indexes[0] ?? 1)));
  const leftmost = topics.includes("votedFor") ? 2 : 3;
  const check = request?.check;
  const hasPosition = check !== undefined && topics.includes("log") && column(check.index) >= leftmost;
  const named = column(check?.index ?? 0);
  const guide = check?.against ? column(check.against) : named;
  const start = Math.max(leftmost, Math.min(named, guide));
  const entries = request?.entries.filter((e) => indexes.includes(e.index)) ?? [];
  const end = Math.max(start, hasPosition ? named + 1 : named, ...entries.map((e) => column(e.index) + 1));
  // The label takes the next three columns, or else the rest of the row.
  const span = `${start} / ${end <= indexes.length ? end + 3 : -1}`;
  return (
    <div class={classes("r-lane", lane.down ? "down" : "up", props.cut && "cut")}>
      {reply && (
        <Card
          {...props}
          key={reply.id}
          message={reply}
          kind={reply.accepted ? "reply passes" : "reply fails"}
        >
          <b>{reply.title}</b>
          <Fields message={reply} />
        </Card>
      )}
      {request && (
        <Card {...props} key={request.id} message={request} kind="request" span={span}>
          {hasPosition && <Position check={check} column={named - start + 1} />}
          {entries.map((entry) => (
            <span key={entry.index} class="logs-cell">
              <EntryBox entry={entry} committed={entry.committed} small={false} />
            </span>
          ))}
          <span class="r-label" style={{ gridColumn: `${end - start + 1} / -1` }}>
            <b>{request.title}</b>
            <Fields message={request} />
          </span>
        </Card>
      )}
      {check?.comparison && request?.state !== "lost" && (
        <span
          class={classes("r-guide", check.passes ? "passes" : "fails", guide > 4 && "before")}
          style={{ gridColumn: Math.max(leftmost, guide) }}
        >
          <b>{check.comparison}</b>
        </span>
      )}
      {request && (
        <span class={classes("r-route", !isMoving(request) && "past")} style={{ gridColumn: span }}>
          S{request.from} {lane.down ? "↓" : "↑"} S{request.to}
        </span>
      )}
    </div>
  );
}

/** A message. While it is on its way, it is a button. */
function Card(
  props: LaneProps & { message: Message; kind: string; span?: string; children: ComponentChildren },
) {
  const { message, span, onMessage } = props;
  return (
    <button
      type="button"
      class={classes("r-card", props.kind, message.state.replace(" ", "-"))}
      style={{ gridColumn: span }}
      disabled={!onMessage || !isMoving(message)}
      aria-pressed={props.picked === message.id}
      onClick={() => onMessage?.(message.id)}
    >
      {props.children}
    </button>
  );
}

/** The second line of a card: the fields of a message in flight, or else what has become of it. */
function Fields({ message }: { message: Message }) {
  return (
    <small class="r-fields">
      {(message.state === "in flight" ? message.fields : [message.state]).map((field) => (
        <span key={field}>{field}</span>
      ))}
    </small>
  );
}

/** The two fields with which a request names an entry of its sender, such as prevLogIndex and prevLogTerm. */
function Position({ check, column }: { check: Check; column: number }) {
  return (
    <span class="r-position" style={{ gridColumn: column }}>
      <span>
        <i>{check.prefix}Index</i>
        <i>{check.prefix.slice(0, 4)}</i> <b>{check.index}</b>
      </span>
      <span>
        <i>{check.prefix}Term</i>
        <i>term</i> <b>{check.term}</b>
      </span>
    </span>
  );
}
