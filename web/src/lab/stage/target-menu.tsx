import type { Member } from "../../engine/display";
import type { Frame, Message } from "../../engine/types";
import { roleLabel } from "../../shared/figure/member";
import { type CardMessage, messageName } from "../../shared/figure/message";
import type { Point } from "../../shared/geometry";
import type { Player } from "../../shared/playback/player";
import { formatDuration, formatTime } from "../../shared/time";
import { useTextFrame } from "../ui/frame-hooks";
import { RequestText } from "../ui/request";
import { type Client, clientsOf } from "./client-state";
import { Menu } from "./menu";
import { clientItems, clusterItems, linkItems, type MenuItem, memberItems, messageItems } from "./menu-items";

/** The object in the diagram that a context menu acts on. An "arrow" is a delivered or dropped message. */
export type MenuTarget =
  | { kind: "member"; id: number }
  | { kind: "link"; between: [number, number] }
  | { kind: "message"; id: number }
  | { kind: "arrow"; id: number }
  | { kind: "client"; name: string }
  | { kind: "cluster" };

/** The object whose context menu is open, and the menu's position and callbacks. */
interface TargetMenuProps {
  player: Player;
  target: MenuTarget;
  at: Point;
  onPick: (item: MenuItem) => void;
  onClose: () => void;
}

/** The context menu for `target`: a member, link, message, client or the whole cluster. */
export function TargetMenu({ player, target, ...rest }: TargetMenuProps) {
  const frame = useTextFrame(player, "time");
  const member = (id: number) => frame.members.find((m) => m.id === id);
  switch (target.kind) {
    case "member": {
      const m = member(target.id);
      return m ? <MemberMenu frame={frame} member={m} {...rest} /> : null;
    }
    case "link": {
      const [a, b] = target.between.map(member);
      return a && b ? (
        <Menu label={`Link ${a.name} to ${b.name}`} items={linkItems(frame, a, b)} {...rest} />
      ) : null;
    }
    case "message":
      return <MessageMenu frame={frame} id={target.id} {...rest} />;
    case "arrow":
      return <ArrowMenu frame={frame} id={target.id} {...rest} />;
    case "client": {
      const client = clientsOf(frame).find((c) => c.name === target.name);
      return client ? <ClientMenu frame={frame} client={client} {...rest} /> : null;
    }
    case "cluster":
      return <Menu label="Cluster" items={clusterItems(frame)} {...rest} />;
  }
}

/** The position and callbacks that every kind of context menu takes. */
type CommonMenuProps = Omit<TargetMenuProps, "player" | "target">;

/** The context menu of `member`, headed by a summary of its state. */
function MemberMenu({ frame, member, ...rest }: { frame: Frame; member: Member } & CommonMenuProps) {
  return (
    <Menu
      label={member.name}
      header={<MemberSummary member={member} />}
      items={memberItems(frame, member)}
      {...rest}
    />
  );
}

/** The header of a member's menu: role, term, log indexes and disk state. */
function MemberSummary({ member: m }: { member: Member }) {
  const facts = [
    m.unsyncedBytes > 0 ? `${m.unsyncedBytes} of ${m.diskBytes} bytes not yet on disk` : "",
    m.snapshotIndex > 0 ? `snapshot up to ${m.snapshotIndex}` : "",
    m.fatalError ? `dead: ${m.fatalError}` : "",
    m.lostLog ?? "",
  ];
  return (
    <div class="menu-head">
      <b>{m.name}</b> {roleLabel(m, m.isolated)}, term {m.term}
      <br />
      log {m.last} · durable {m.durable} · committed {m.commit}
      {facts.filter(Boolean).map((fact) => (
        <div key={fact}>{fact}</div>
      ))}
    </div>
  );
}

/** The menu of a message in flight, with its contents. */
function MessageMenu({ frame, id, ...rest }: { frame: Frame; id: number } & CommonMenuProps) {
  const message = frame.messages.find((m) => m.id === id);
  if (!message) {
    return (
      <Menu
        label="Message"
        header={<p class="menu-head">It has arrived.</p>}
        items={[{ label: "Close" }]}
        {...rest}
      />
    );
  }
  return (
    <Menu
      label={messageTitle(frame, message)}
      header={<MessageDetails frame={frame} message={message} />}
      items={messageItems(message)}
      {...rest}
    />
  );
}

/** The context menu of the delivered or lost message `id`, drawn as an arrow in the space-time diagram. */
function ArrowMenu({ frame, id, ...rest }: { frame: Frame; id: number } & CommonMenuProps) {
  const arrow = frame.spaceTime?.arrows.find((a) => a.id === id);
  if (!arrow) return null;
  const title = messageTitle(frame, arrow);
  const header = (
    <div class="menu-head">
      <b>{title}</b>
      <div>{arrow.label}</div>
      {arrow.dropped && <div>{arrow.dropped}</div>}
      <div>
        {formatTime(arrow.sent)} to {formatTime(arrow.arrived)}
      </div>
    </div>
  );
  const items: MenuItem[] = [
    { label: "Go to when it was sent", navigate: { seek: arrow.sent } },
    {
      label: arrow.dropped ? "Go to when it was lost" : "Go to when it arrived",
      navigate: { seek: arrow.arrived },
    },
  ];
  return <Menu label={title} header={header} items={items} {...rest} />;
}

/** The fields of a message that messageTitle needs. */
type TitleFields = CardMessage & Pick<Message, "from" | "to" | "client">;

/** The title of a message: "S1 → S2 heartbeat". */
export function messageTitle(frame: Frame, m: TitleFields): string {
  const name = (id: number) => frame.members.find((x) => x.id === id)?.name ?? m.client ?? "?";
  return `${name(m.from)} → ${name(m.to)} ${messageName(m)}${m.read ? ` (${m.read})` : ""}`;
}

/** The header of a message's menu: its fields, and when it was sent and will arrive. */
function MessageDetails({ frame, message: m }: { frame: Frame; message: Message }) {
  return (
    <div class="menu-head">
      <b>{messageTitle(frame, m)}</b>
      <div>{m.label}</div>
      <dl class="fields">
        {m.fields.map((field) => (
          <div key={field.name}>
            <dt>{field.name}</dt>
            <dd>{field.value}</dd>
          </div>
        ))}
        <div>
          <dt>sent</dt>
          <dd>{formatTime(m.sent)}</dd>
        </div>
        <div>
          <dt>{m.lost ? "lost" : "arrives"}</dt>
          <dd>{m.lost ? "the link is partitioned" : `in ${formatDuration(m.arrives - frame.time)}`}</dd>
        </div>
      </dl>
    </div>
  );
}

/** The context menu of `client`, headed by its pending request or last response, and its watches. */
function ClientMenu({ frame, client, ...rest }: { frame: Frame; client: Client } & CommonMenuProps) {
  const { name, request, since, response, outcome, workload, watches, member } = client;
  const header = (
    <div class="menu-head">
      <b>client {name}</b> {workload}
      {request !== "" && (
        <div class="mono">
          <RequestText text={request} />
        </div>
      )}
      {request !== "" && <div>{describeWait(client, frame.time - since)}</div>}
      {request === "" && outcome !== "pending" && <div>last response: {response || outcome}</div>}
      {watches.map((w) => (
        <div key={w.span}>
          watches {w.span}, next revision {w.next}
          {w.lagging ? ", lags behind" : ""}
        </div>
      ))}
    </div>
  );
  return <Menu label={`Client ${name}`} header={header} items={clientItems(name, member)} {...rest} />;
}

/** Says that `client` has waited `elapsed` simulated nanoseconds for its response. */
function describeWait(client: Client, elapsed: number): string {
  const caveat = client.serializable ? ", which may be stale" : "";
  return `has waited ${formatDuration(elapsed)} for the response${caveat}`;
}
