// What stands below the figure.

import { useComputed } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import type { Member } from "../engine/display";
import { meanings } from "../engine/properties";
import type { Check, Frame, MemberDetails, Verdict } from "../engine/types";
import { Logs } from "../shared/figure/logs";
import type { LogRow } from "../shared/figure/logs-layout";
import { RevisionsFigure } from "../shared/figure/revisions";
import { Icon } from "../shared/figure/targets";
import { type Player, useFrame } from "../shared/player";
import { pageUrl } from "../shared/site";
import { useSize } from "../shared/size";
import { offerCommand } from "./command-line";
import { Tabs } from "./controls";
import { DiskView } from "./disk";
import { clusterMenu } from "./faults";
import { Fields, MenuButton, type MenuPage } from "./menu";
import { Requests } from "./requests";
import { Stage } from "./stage";
import { onStage, pane, showsRequests, storeMember } from "./state";
import { isShown, urlParams } from "./url-params";

export function Pane({ name, children }: { name: string; children: ComponentChildren }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls.
    <section class="pane" aria-label={name} tabIndex={0}>
      {children}
    </section>
  );
}

/**
 * Reports whether nothing has happened in the run yet, in which case the controls for inspecting it stay hidden. An
 * embedded lab always shows the parts that its address asks for.
 */
function useIsBlank(player: Player): boolean {
  return useComputed(() => {
    const { story, verdict } = player.frame.value as Frame;
    const hasNoVerdict = verdict.result === "linearizable" && verdict.isEmpty && verdict.numSkipped === 0;
    return story.length === 0 && hasNoVerdict && !urlParams.embed;
  }).value;
}

/** `children` stand next to the cluster's menu. */
export function StatusBar({ player, children }: { player: Player; children: ComponentChildren }) {
  const size = useComputed(() => player.frame.value?.members.length).value;
  const isBlank = useIsBlank(player);
  return (
    <div class="row status-bar">
      {isShown("Figure") && (
        <MenuButton page={() => clusterMenu(player, player.frame.value as Frame)}>
          {size === 1 ? "1 member" : `${size} members`} <Icon name="down" />
        </MenuButton>
      )}
      {children}
      {isShown("Verdict") && !isBlank && <VerdictButton player={player} />}
    </div>
  );
}

const nameProperty = (property: string) => property.replace(/\B[A-Z]/g, " $&");

const signs = {
  linearizable: ["good", "keep", "holds"],
  violation: ["bad", "no", "is violated"],
  undecided: ["soft", "more", "is undecided"],
} as const;

const numbers = new Intl.NumberFormat("en");

const countOf = (n: number, noun: string) => `${numbers.format(n)} ${noun}${n === 1 ? "" : "s"}`;

function VerdictButton({ player }: { player: Player }) {
  const verdict = useFrame(player, "verdict");
  const { result, operations, serializableReads, staleReads, cause, harm, crossCheck, excusedBy } = verdict;
  const property = (harm ?? cause)?.property;
  const isEmpty = result === "linearizable" && verdict.isEmpty;
  // As in `castaway run`, a run hasn't passed if it has skipped an action.
  const isUntested = isEmpty || (result === "linearizable" && verdict.numSkipped > 0);
  const [tone, icon] = signs[isUntested ? "undecided" : result];

  let text = isEmpty ? "No requests to check yet" : result === "linearizable" ? "Linearizable" : "Undecided";
  if (property)
    text = property === "Linearizability" ? "Not linearizable" : `Violates ${nameProperty(property)}`;
  // A stale read below a plain "Linearizable" would look like a mistake of the checker.
  else if (staleReads > 0 && !isEmpty) text += `, not counting ${countOf(staleReads, "stale read")}`;

  let count = `${countOf(operations, "request")} checked`;
  if (crossCheck?.confirms && (property ?? "Linearizability") === "Linearizability")
    count += ", also by Porcupine";
  if (serializableReads > 0 && staleReads === 0)
    count += `; ${countOf(serializableReads, "read")} not counted`;
  return (
    <MenuButton
      class={`text end verdict ${cause && !harm ? "warn" : tone}`}
      page={() => verdictMenu(player, verdict)}
    >
      {!isEmpty && <Icon name={icon} />} {text}
      {excusedBy && ", excused"}
      {!property && verdict.numSkipped > 0 && `, ${describeSkipped(verdict)}`}{" "}
      {operations > 0 && !isUntested && <span class="soft desk">{count}</span>}
    </MenuButton>
  );
}

/** Returns "2 actions skipped", which a narrow screen must not break after the number. */
const describeSkipped = ({ numSkipped }: Verdict) =>
  `${countOf(numSkipped, "action").replace(" ", "\u00a0")} skipped`;

function verdictMenu(player: Player, verdict: Verdict): MenuPage {
  const { checks, cause, harm, crossCheck, excusedBy, leftOut, skipped = [] } = verdict;
  const itemOf = ({ name, result, reason }: Check) => ({
    label: `${nameProperty(name)} ${signs[result][2]}`,
    hint: reason ?? meanings[name],
    icon: signs[result][1],
  });
  const main = checks.filter(
    (c) =>
      c.result === "violation" ||
      ["Linearizability", "ElectionSafety", "LeaderCompleteness"].includes(c.name),
  );
  return {
    title: "Checked so far",
    content: [
      ...(harm?.text ?? []),
      verdict.result === "undecided" && verdict.reason && `There is no verdict: ${verdict.reason}.`,
      excusedBy && `A fault that Raft isn’t designed to survive might explain this: ${excusedBy}.`,
      leftOut,
      crossCheck?.text,
    ].map((text) => text && <p key={text}>{text}</p>),
    items: [
      ...main.map(itemOf),
      skipped.length > 0 && {
        label: describeSkipped(verdict),
        hint: [...new Set(skipped)].join(" "),
        icon: signs.undecided[1],
      },
      cause !== undefined && {
        label: "Go to the first violation",
        icon: "undo",
        run: () => player.goTo(cause.time),
      },
      { label: "All properties", separator: true, submenu: checks.map(itemOf) },
      {
        label: "What is linearizability?",
        hint: "a lesson",
        href: pageUrl("lessons", "cas-9-be-the-checker"),
      },
    ],
  };
}

export function LogsPane({ player }: { player: Player }) {
  // The members' timers change with every frame, but their logs don't.
  const text = useComputed(() => JSON.stringify(rowsOf(player))).value;
  const isBlank = useIsBlank(player);
  const rows = joinEqual(JSON.parse(text));
  const leader = rows.find((row) => row.peers);
  const isTentative = rows.some(
    (row) => (row.log.at(-1)?.index ?? 0) > (row.commit ?? Number.POSITIVE_INFINITY),
  );
  return (
    <Pane name="Logs">
      <div class="row pane-head">
        <b>Logs</b>
        {leader ? (
          <small class="end progress-legend">
            {leader.name}’s <i class="match" /> matchIndex <i class="next" /> nextIndex
          </small>
        ) : (
          <small class="end">
            {isTentative ? "dashed: not known to be committed" : "each term has its own color"}
          </small>
        )}
        {isShown("Figure") && !isBlank && <EnlargeButton name="Logs" />}
      </div>
      <Logs rows={rows} minIndexes={6} compact />
    </Pane>
  );
}

/** In a large cluster, neighbours with equal logs share a row, such as S4–8. */
function joinEqual(rows: LogRow[]): LogRow[] {
  if (rows.length <= 5) return rows;
  const contents = rows.map((row) => JSON.stringify({ ...row, id: 0, name: "" }));
  const isRepeated = (i: number) => contents[i] === contents[i - 1];
  return rows.flatMap((row, i) => {
    const last = rows.find((_, k) => k >= i && !isRepeated(k + 1));
    return isRepeated(i) ? [] : [{ ...row, name: last === row ? row.name : `${row.name}–${last?.id}` }];
  });
}

/**
 * Returns the rows of the logs. The newest leader's has its peers if one of them lacks a committed entry, and the
 * visitor has paused to look.
 */
function rowsOf(player: Player): LogRow[] {
  const { members } = player.logsFrame.value as Frame;
  const [leader] = members.filter((m) => m.role === "leader").toSorted((a, b) => b.term - a.term);
  // Above five members, equal rows are joined, and so could not show different indexes.
  const hasOwnRows = members.length <= 5;
  const hasLag = leader?.peers?.some((peer) => peer.match < leader.commit);
  const showsPeers = hasOwnRows && hasLag && player.pausedBy.value === "visitor";
  return members.map((m) =>
    m === leader && showsPeers ? { ...rowOf(m), term: m.term, peers: m.peers ?? [] } : rowOf(m),
  );
}

function rowOf({ id, name, role, commit, snapshotIndex, log }: Member): LogRow {
  const entries = log.map(({ index, term, shortLabel, detail, isNoOp, unchanged = false }) => ({
    index,
    term,
    unchanged,
    detail: `Term ${term}: ${detail}`,
    label: isNoOp ? `term ${term}` : shortLabel,
  }));
  return { id, name, role, commit, snapshotIndex, log: entries };
}

export function StorePane({ player, isLarge = false }: { player: Player; isLarge?: boolean }) {
  const harm = useComputed(() => player.frame.value?.verdict.harm?.text[0]).value;
  const member = useComputed(() => player.frame.value?.store.member).value;
  const hasKeys = useComputed(() => player.frame.value?.store.figures.revisions.keys !== undefined).value;
  const isBlank = useIsBlank(player);
  useEffect(() => {
    if (!urlParams.embed) showsRequests.value = harm !== undefined;
  }, [harm !== undefined, isBlank]);

  const choose = (label: string, id: number) => ({
    label,
    checked: id === storeMember.value,
    run: () => {
      storeMember.value = id;
    },
  });
  const running = () => player.frame.value?.members.filter((m) => m.role !== "down") ?? [];
  const page = () => ({
    title: "Show the store on",
    items: [choose("The leader", 0), ...running().map((m) => choose(m.name, m.id))],
  });
  return (
    <Pane name="Store">
      <div class="row pane-head">
        {isBlank ? (
          <b>Store</b>
        ) : (
          <Tabs
            names={(["Store", "Requests"] as const).filter(isShown)}
            chosen={showsRequests.value ? "Requests" : "Store"}
            onPick={(name) => {
              showsRequests.value = name === "Requests";
            }}
          />
        )}
        {!isBlank && !showsRequests.value && member !== 0 && (
          <MenuButton class="via end" page={page}>
            at S{member} <Icon name="down" />
          </MenuButton>
        )}
        {!isLarge && isShown("Figure") && (hasKeys || harm) && <EnlargeButton name="Store" />}
      </div>
      {showsRequests.value ? (
        <LastRequests player={player} harm={harm} isLarge={isLarge} />
      ) : (
        <Keys player={player} isLarge={isLarge} />
      )}
    </Pane>
  );
}

function LastRequests({
  player,
  harm,
  isLarge,
}: {
  player: Player;
  harm: string | undefined;
  isLarge: boolean;
}) {
  const all = useFrame(player, "requests");
  const ops = isLarge || harm ? all : all.slice(-3);
  const { leftOut } = useFrame(player, "verdict");
  const remark = ops.some((op) => op.uncounted) ? leftOut : undefined;
  return (
    <>
      {harm && <p class="soft">{harm}</p>}
      {ops.length > 0 && <Requests ops={ops} />}
      {!harm && <p class="soft">{remark ?? "Each bar runs from a request to its response."}</p>}
    </>
  );
}

function Keys({ player, isLarge }: { player: Player; isLarge: boolean }) {
  const { member, figures, lanes, notes } = useComputed(() => (player.storeFrame.value as Frame).store).value;
  const { revisions, moreKeys = 0, leases = [], moreLeases } = figures;
  const box = useRef<HTMLDivElement>(null);
  const { height } = useSize(box, { width: 0, height: 0 });

  const remarks = [
    ...(isLarge ? [] : lanes.filter((l) => l.isWatch).map(({ client, text }) => `${client}’s ${text}.`)),
    ...leases.map(({ id, time }) => `Lease ${id} has ${time.remaining} of ${time.ttl} s left.`),
    ...(moreLeases ? [`Leases not shown: ${moreLeases}.`] : []),
    ...notes,
  ];
  // Further remarks need scrolling, so that they don't displace the keys.
  const roomForRemarks = Math.min(remarks.length, isLarge ? 2 : 1) * remarkHeight;
  return (
    <div class="keys" ref={box}>
      {revisions.keys ? (
        <RevisionsFigure
          revisions={revisions}
          onPick={(revision) => offerCommand(`get "" --prefix --rev=${revision}`)}
          detailed
          maxHeight={height - roomForRemarks}
          moreKeys={moreKeys}
          lanes={isLarge ? lanes : undefined}
        />
      ) : (
        <p class="empty">
          {member === 0
            ? "All members are down."
            : "No keys yet. Each change to the store creates a new revision."}
        </p>
      )}
      {remarks.map((text) => (
        <p key={text} class="soft">
          {text}
        </p>
      ))}
    </div>
  );
}

/** The height of a line of text in a pane, in pixels. */
const remarkHeight = 18;

/** The cluster while a pane has the stage. The clients have no room for their buttons. */
export function ClusterPane({ player }: { player: Player }) {
  const cards = useFrame(player, "cards");
  return (
    <Pane name="Cluster">
      <div class="row pane-head">
        <b>Cluster</b>
        <EnlargeButton name="Cluster" />
      </div>
      <ul>
        {cards.map(({ name, status, tone }) => (
          <li key={name} class={`f-tone ${tone}`}>
            <b>{name}</b> <small>{status}</small>
          </li>
        ))}
      </ul>
      <Stage player={player} isSmall />
    </Pane>
  );
}

/** Gives the stage to the logs, the store or the cluster. */
function EnlargeButton({ name }: { name: typeof onStage.value }) {
  const label = `Enlarge the ${name.toLowerCase()}`;
  const enlarge = () => {
    const previous = onStage.value;
    onStage.value = name;
    pane.value = "Story";
    // The button is gone, so the focus goes to the one that undoes the change.
    setTimeout(() => document.querySelector<HTMLElement>(`[aria-label="${previous}"] .enlarge`)?.focus());
  };
  return (
    <button type="button" class="text enlarge" title={label} onClick={enlarge}>
      <Icon name="enlarge" /> <span class="visually-hidden">{label}</span>
    </button>
  );
}

/** The variables of the paper's Figure 2. */
export function MembersPane({ player }: { player: Player }) {
  const details = useFrame(player, "details");
  const page = ({ name, extra, files }: MemberDetails) => ({
    title: name,
    items: [],
    content: (
      <>
        <Fields fields={extra} />
        <DiskView files={files} />
      </>
    ),
  });
  return (
    <Pane name="Members">
      <table>
        <thead>
          <tr>
            {["member", ...(details[0]?.figure2.map((f) => f.name) ?? []), "more"].map((name) => (
              <th key={name}>{name}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {details.map((member) => (
            <tr key={member.name}>
              <td>
                <b>{member.name}</b>
              </td>
              {member.figure2.map(({ name, value }) => (
                <td key={name}>{value}</td>
              ))}
              <td>
                <MenuButton label={`State and disk of ${member.name}`} page={() => page(member)}>
                  State and disk
                </MenuButton>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </Pane>
  );
}
