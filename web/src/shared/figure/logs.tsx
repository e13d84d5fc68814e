import type { ComponentChildren } from "preact";
import type { BlockedLink, Configuration, OpOutcome, Peer } from "../../engine/display";
import { termClass } from "../term";
import { type LogEntry, type LogRow, layOutPartitions, visibleIndexes } from "./logs-layout";

/** A note beside a member's log. */
export interface LogMark {
  member: number;
  text: string;
  /** The entry that the note is about. If the member has none there, the slot is crossed out. */
  index?: number;
  /** Red is only for what is lost or broken. */
  bad?: boolean;
}

/** A client's row below the logs. */
export interface LogClient {
  name: string;
  /** The latest request, or "" for none. */
  request: string;
  response: string;
  outcome: OpOutcome;
  /** Whether the response is wrong. */
  bad?: boolean;
}

/** What Logs and SmallLogs draw. */
interface SmallLogsProps {
  rows: readonly LogRow[];
  /** The index that the figure is about. It is always visible. */
  focus?: number | undefined;
  marks?: readonly LogMark[] | undefined;
}

/** What only the large figure draws. */
interface LogsProps extends SmallLogsProps {
  /** The number of indexes to leave room for, so that the figure keeps its shape while the logs grow. */
  minIndexes?: number;
  /** Whether each log is a single low line, as in the lab. It marks matchIndex and nextIndex of the leader's peers. */
  compact?: boolean;
  blocked?: readonly BlockedLink[] | undefined;
  /** A remark below the focus, such as "on 1 of 3 disks". */
  caption?: { text: string; bad?: boolean } | undefined;
  /** Whether to show the leader's matchIndex and nextIndex. */
  progress?: boolean | undefined;
  clients?: readonly LogClient[] | undefined;
}

/** The members' logs, one row each. The bar below a log is the disk, and the post is its commitIndex. */
export function Logs(props: LogsProps) {
  const { rows, focus, marks = [], caption, progress } = props;
  const indexes = visibleIndexes(rows, focus, props.minIndexes ?? 1);
  const { lines, notes } = layOutPartitions(rows, props.blocked ?? []);
  const leaders = rows.filter((r) => r.role === "leader").sort((a, b) => (b.term ?? 0) - (a.term ?? 0));
  const leader = progress || props.compact ? leaders[0] : undefined;
  const firstDisk = rows.find((r) => (r.durable ?? 0) - (r.missing ?? 0) >= (indexes[0] ?? 1));
  const length = indexes.length > 5 ? "long" : indexes.length < 5 && "short";
  return (
    <div class="logs-box">
      <div class={props.compact ? "compact-logs" : classes("logs", rows.length > 3 && "dense", length)}>
        <IndexHeader indexes={indexes} focus={focus} progress={progress} leader={leader} />
        {rows.map((row, i) => {
          const peer = leader?.peers?.find((p) => p.id === row.id);
          const own = marks.filter((m) => m.member === row.id);
          return (
            <div key={i} class={classes("logs-row", lines.includes(i) && "partitioned", row.kind)}>
              <MemberBadge row={row} />
              <Track row={row} indexes={indexes} marks={own} peer={peer} />
              <Notes marks={own} />
              {progress && <Progress peer={peer} leads={row === leader} />}
              <Status row={row} partition={notes[i] ?? ""} labelsDisk={row === firstDisk} />
            </div>
          );
        })}
        {caption && <Caption {...caption} indexes={indexes} focus={focus} />}
        <ConfigurationList rows={rows} indexes={indexes} />
        {props.clients?.map((client) => (
          <ClientRow key={client.name} client={client} />
        ))}
      </div>
    </div>
  );
}

/**
 * The logs in miniature, like a panel of the paper's Figure 8. An entry has only its term, and only bad
 * marks appear.
 */
export function SmallLogs(props: SmallLogsProps) {
  const { rows, focus, marks = [] } = props;
  const indexes = visibleIndexes(rows, focus, 1);
  return (
    <span class={classes("small-logs", rows.length > 3 && "dense")} aria-hidden="true">
      {rows.map((row) => {
        const own = marks.filter((m) => m.member === row.id && m.bad);
        return (
          <span key={row.id} class="logs-row">
            <span class={classes("logs-name", row.role)}>
              {row.role === "leader" && <Crown />}
              {row.name}
            </span>
            <Track row={row} indexes={indexes} marks={own} small />
            <Notes marks={own.slice(0, 1)} />
          </span>
        );
      })}
    </span>
  );
}

/** Joins the class names that are set. */
export function classes(...names: (string | false | undefined)[]): string {
  return names.filter(Boolean).join(" ");
}

/** The column titles: the indexes, and whose matchIndex and nextIndex are shown. */
function IndexHeader(props: {
  indexes: number[];
  focus: number | undefined;
  progress: boolean | undefined;
  leader: LogRow | undefined;
}) {
  return (
    <div class="logs-head">
      <span>
        <span class="logs-wide">log </span>index
      </span>
      <span class="logs-track">
        {props.indexes.map((i, column) => (
          <span key={column} class={classes(i === props.focus && "focus")}>
            {i}
          </span>
        ))}
      </span>
      {props.progress && (
        <span class="logs-progress">
          <b class="logs-wide">{props.leader ? `as ${props.leader.name} sees it` : "no leader"}</b>
          <span>
            match<span class="logs-wide">Index</span>
          </span>
          <span>
            next<span class="logs-wide">Index</span>
          </span>
        </span>
      )}
    </div>
  );
}

function Crown() {
  return (
    <svg class="logs-crown" viewBox="-12 -14 24 15" aria-hidden="true">
      <path d="M-10 0-11-10-5-5.5 0-13 5-5.5 11-10 10 0z" />
    </svg>
  );
}

/** A member's name, role and term. Fill, crown and shape show the role as in the other figures. */
function MemberBadge({ row }: { row: LogRow }) {
  const role = row.role === "pre-candidate" ? "candidate" : row.role;
  const kind = role === "follower" && row.kind === "learner" ? "learner" : role;
  return (
    <div class={classes("logs-member", role ?? "plain")}>
      <svg class="logs-shape" viewBox="-50 -50 100 100" aria-hidden="true">
        {role === "candidate" ? <path d="M52 0 26 45h-52L-52 0l26-45h52z" /> : <circle r="47" />}
      </svg>
      {role === "leader" && <Crown />}
      <b>{row.name}</b>
      {kind && <span class="logs-role">{kind}</span>}
      {row.term !== undefined && <span class="logs-term">term {row.term}</span>}
    </div>
  );
}

/** One member's log at `indexes`. */
function Track(props: {
  row: LogRow;
  indexes: number[];
  marks: readonly LogMark[];
  peer?: Peer | undefined;
  small?: boolean;
}) {
  const { row, indexes, marks, peer, small } = props;
  const entryAt = (i: number) => row.log.find((e) => e.index === i);
  const inSnapshot = indexes.filter((i) => i <= (row.snapshotIndex ?? 0) && !entryAt(i));
  const { commit } = row;
  return (
    <span class={classes("logs-track", row.role === "down" && "down")}>
      {commit === 0 && row.lastApplied === 0 && <CommitPost index={0} applied={0} flipped />}
      {/* Keyed by their column, the cells are reused when a busy log scrolls. */}
      {indexes.slice(Math.max(0, inSnapshot.length - 1)).map((i, column) => {
        const entry = entryAt(i);
        const snapshot = inSnapshot.includes(i);
        const mark = marks.find((m) => m.index === i || (snapshot && inSnapshot.includes(m.index ?? 0)));
        const committed = commit === undefined || i <= commit;
        return (
          <span
            key={column}
            data-span={snapshot ? inSnapshot.length : undefined}
            class={classes(
              "logs-cell",
              diskClass(row, i),
              mark && (mark.bad ? "bad" : "marked"),
              i === peer?.match && "match",
              i === peer?.next && "next",
            )}
          >
            {snapshot && <Snapshot last={row.snapshotIndex ?? i} small={small} />}
            {entry && <EntryBox entry={entry} committed={committed} small={small} />}
            {mark && !entry && !snapshot && <span class="logs-entry gone">×</span>}
            {!small && i === commit && row.role !== "down" && (
              <CommitPost
                index={i}
                applied={row.lastApplied}
                flipped={i === indexes[0] || row.lastApplied !== undefined}
              />
            )}
          </span>
        );
      })}
    </span>
  );
}

/** Returns the class for the disk bar below index `i`: solid if it is synced, broken if it only seems so. */
function diskClass({ durable = 0, missing = 0 }: LogRow, i: number): string | false {
  return i <= durable && classes(i <= durable - missing ? "synced" : "missing", i === durable && "end");
}

function CommitPost({
  index,
  applied,
  flipped,
}: {
  index: number;
  applied: number | undefined;
  flipped: boolean;
}) {
  return (
    <span class={classes("logs-commit", flipped && "flipped")}>
      <span>
        commitIndex {index}
        {applied !== undefined && `, lastApplied ${applied}`}
      </span>
    </span>
  );
}

function Snapshot({ last, small }: { last: number; small: boolean | undefined }) {
  return (
    <span class="logs-entry snapshot">
      <b>{small ? "snap" : "snapshot"}</b>
      {!small && <small>up to {last}</small>}
    </span>
  );
}

/** A log entry in the colour of its term. Its edge is dashed until the member knows that it is committed. */
function EntryBox(props: { entry: LogEntry; committed: boolean; small: boolean | undefined }) {
  const { entry } = props;
  const kind = classes("logs-entry", termClass(entry.term), props.committed && "committed");
  if (props.small || !entry.label) {
    return (
      <span class={kind}>
        <b>{entry.term}</b>
      </span>
    );
  }
  const term = (
    <small>
      <span class="logs-wide">term </span>
      {entry.term}
    </small>
  );
  return (
    <span class={kind} title={entry.detail}>
      {entry.configuration && <ConfigurationLines {...entry.configuration} term={term} />}
      <span class={entry.configuration ? "logs-narrow" : undefined}>
        {term}
        <b>{entry.unchanged ? <s>{entry.label}</s> : entry.label}</b>
      </span>
    </span>
  );
}

/** The two lines of a configuration entry: its voters, and the new voters, the learners or else the term. */
function ConfigurationLines({
  voters,
  outgoing,
  learners,
  term,
}: Configuration & { term: ComponentChildren }) {
  // Five names wouldn't fit into an entry, so these lines list numbers.
  return (
    <span class="logs-wide">
      {!outgoing && !learners && term}
      <b class="logs-voters">{`{${(outgoing ?? voters).join()}}`}</b>
      {outgoing && <b class="logs-voters">{`+{${voters.join()}}`}</b>}
      {!outgoing && learners && <small>learner {learners.join()}</small>}
    </span>
  );
}

function describeConfiguration({ voters, outgoing, learners }: Configuration): string {
  const names = (ids: number[]) => ids.map((id) => `S${id}`).join(" ");
  const text = outgoing ? `joint: ${names(outgoing)} → ${names(voters)}` : `voters ${names(voters)}`;
  return learners ? `${text}; ${learners.length > 1 ? "learners" : "learner"} ${names(learners)}` : text;
}

/** Spells out the configuration entries at `indexes`, for which a narrow figure has no room in its logs. */
function ConfigurationList({ rows, indexes }: { rows: readonly LogRow[]; indexes: number[] }) {
  const entries = rows
    .flatMap((row) => row.log.filter((e) => e.configuration && e.label && indexes.includes(e.index)))
    .filter((e, i, all) => all.findIndex((x) => x.index === e.index && x.term === e.term) === i)
    .sort((a, b) => a.index - b.index || a.term - b.term);
  if (entries.length === 0) return null;
  return (
    <ul class="logs-configurations">
      {entries.map(({ index, term, configuration }) => (
        <li key={`${index} ${term}`}>
          <b class={termClass(term)}>entry {index}</b>
          {entries.some((e) => e.index === index && e.term !== term) && `in term ${term}: `}
          {configuration && describeConfiguration(configuration)}
        </li>
      ))}
    </ul>
  );
}

function Notes({ marks }: { marks: readonly LogMark[] }) {
  return (
    <span class="logs-notes">
      {marks.map((m) => (
        <span key={m.text} class={classes(m.bad && "bad")} data-member={m.member}>
          {m.text}
        </span>
      ))}
    </span>
  );
}

/** The leader's matchIndex and nextIndex for one member. Pointing at either marks that slot. */
function Progress({ peer, leads }: { peer: Peer | undefined; leads: boolean }) {
  const none = leads ? "–" : "";
  return (
    <span class="logs-progress">
      <b class="logs-match">{peer?.match ?? none}</b>
      <span class="logs-next">{peer?.next ?? none}</span>
    </span>
  );
}

/** What to call a member that is not an ordinary voter. A learner's badge says so already. */
const kindLabels: Partial<Record<string, string>> = {
  outsider: "not a member",
  joining: "joining",
  leaving: "leaving",
};

/** The line below a log: what is unusual about the member, its disk or its links. */
function Status(props: { row: LogRow; partition: string; labelsDisk: boolean }) {
  const { row, partition, labelsDisk } = props;
  // Missing entries are the result of a damaged disk, and say more than its damaged sectors.
  const ownFaults = row.missing ? ["not really on disk"] : (row.faults ?? []);
  const faults = [partition, ...ownFaults].filter(Boolean).join(", ");
  const kind = kindLabels[row.kind ?? ""];
  return (
    <span class="logs-status">
      {labelsDisk && <span>on disk</span>}
      {kind && <b>{kind}</b>}
      {faults && <b class="bad">{faults}</b>}
    </span>
  );
}

/** A remark on the focused index, with a bracket that points at it. */
function Caption(props: { text: string; bad?: boolean; indexes: number[]; focus: number | undefined }) {
  return (
    <div class={classes("logs-caption", props.bad && "bad")}>
      <span class="logs-track">
        {props.indexes.map((i, column) => (
          <span key={column} class={classes(i === props.focus && "focus")} />
        ))}
      </span>
      <b>{props.text}</b>
    </div>
  );
}

/** A client's latest request and its response. */
function ClientRow({ client }: { client: LogClient }) {
  return (
    <div class="logs-client">
      <b class="logs-who">{client.name}</b>
      <div>
        {client.request && (
          <span>
            {client.request} → <b class={client.bad ? "bad" : client.outcome}>{client.response}</b>
          </span>
        )}
      </div>
    </div>
  );
}
