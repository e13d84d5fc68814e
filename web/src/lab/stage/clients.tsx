import { clientPath, px, type Ring } from "../../shared/geometry";
import { type Client, type ClientPosition, maxNameLength } from "./client-layout";
import type { OpenMenu } from "./context-menu";

/** The clients to draw, their positions by name, and the callback that opens a client's menu. */
interface ClientsProps {
  clients: Client[];
  positions: Map<string, ClientPosition>;
  ring: Ring;
  onOpen: OpenMenu;
}

/**
 * Draws the clients at the edges of the cluster diagram. Each is placed near the member that it contacts,
 * and labelled with its pending request.
 */
export function Clients({ clients, positions, ring, onOpen }: ClientsProps) {
  return (
    <g class="clients">
      {clients.map((client) => {
        const position = positions.get(client.name);
        return position ? (
          <ClientNode key={client.name} client={client} position={position} ring={ring} onOpen={onOpen} />
        ) : null;
      })}
    </g>
  );
}

/** One client to draw, its position, and the callback that opens its menu. */
interface ClientNodeProps {
  client: Client;
  position: ClientPosition;
  ring: Ring;
  onOpen: OpenMenu;
}

/**
 * Draws a client's box, its pending request, and lines to the members that it uses. A click opens its menu.
 */
function ClientNode({ client, position, ring, onOpen }: ClientNodeProps) {
  const { name, request, watches, member, paused } = client;
  const { at, side, width } = position;
  const pending = request !== "";
  const open = () => onOpen({ kind: "client", name }, at);
  const lineTo = (to: number) => {
    const path = clientPath(ring, to, position);
    return `M${px(path.from.x)} ${px(path.from.y)}L${px(path.to.x)} ${px(path.to.y)}`;
  };
  return (
    <>
      {watches.map((w) => (
        <path key={w.span} class="watch-line" d={lineTo(w.member)} />
      ))}
      {ring.ids.includes(member) && <path class="client-line" d={lineTo(member)} />}
      {/* biome-ignore lint/a11y/useSemanticElements: SVG has no button element. */}
      <g
        class={`client${pending ? " pending" : ""}${paused ? " paused" : ""}`}
        role="button"
        tabindex={0}
        aria-haspopup="menu"
        aria-label={describeClient(client)}
        onClick={open}
        onKeyDown={(event) => {
          if (event.key !== "Enter" && event.key !== " ") return;
          event.preventDefault();
          open();
        }}
      >
        <rect
          class="client-body"
          x={px(at.x - width / 2)}
          y={px(at.y - 12)}
          width={width}
          height="24"
          rx="4"
        />
        <text x={px(at.x)} y={px(at.y + 4)}>
          {truncate(name, maxNameLength)}
        </text>
      </g>
      {(pending || paused) && (
        <text
          class={side === 1 ? "request at-right" : "request at-left"}
          x={px(at.x + (side * width) / 2)}
          y={px(at.y + 24)}
        >
          {paused ? "paused" : truncate(request.split(/\s/, 1)[0] ?? "", 6)}
        </text>
      )}
    </>
  );
}

/** Shortens `text` to at most `maxLength` characters, ending in "…" if it was cut. */
function truncate(text: string, maxLength: number): string {
  return text.length <= maxLength ? text : `${text.slice(0, maxLength - 1)}…`;
}

/** Describes a client, its pending request and its watches for screen readers. */
function describeClient({ name, request, watches, paused }: Client): string {
  const waits = request === "" ? "" : `, waiting for the response to ${request}`;
  const watching = watches.map((w) => `, watches ${w.span}`).join("");
  return `${name}: client${paused ? ", paused" : ""}${waits}${watching}`;
}
