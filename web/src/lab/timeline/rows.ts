/** The y coordinates of the timeline's tracks, in pixels. */
export interface Rows {
  /** The members that have a track, in order. */
  members: readonly number[];
  /** The top of the first track. The marks are above it, if there are any. */
  top: number;
  /** The distance between tracks. */
  memberPitch: number;
  clientPitch: number;
  clientsTop: number;
  axis: number;
  height: number;
}

const axisHeight = 22;
const unlabelledAxisHeight = 10;
const marksHeight = 18;

/** The distances between the tracks of members and of clients, and between the two groups. */
const pitches = {
  roomy: { memberPitch: 19, clientPitch: 18, gap: 8 },
  dense: { memberPitch: 16, clientPitch: 14, gap: 4 },
  collapsed: { memberPitch: 0, clientPitch: 16, gap: 22 },
};

interface RowsOptions {
  /** Whether to use less space, for a short window. */
  dense?: boolean;
  /** Whether the axis has no tick labels. */
  hideLabels?: boolean;
  /** Whether there are marks above the tracks. */
  marks?: boolean;
  /** Whether the members share one track. */
  collapsed?: boolean;
}

/** Places the tracks of members above those of clients, and the axis below them. */
export function layOutRows(members: readonly number[], clients: number, options: RowsOptions = {}): Rows {
  const { memberPitch, clientPitch, gap } =
    pitches[options.collapsed ? "collapsed" : options.dense ? "dense" : "roomy"];
  const top = 6 + (options.marks ? marksHeight : 0);
  const clientsTop = top + members.length * memberPitch + gap;
  const axis = clientsTop + clients * clientPitch;
  const height = axis + (options.hideLabels ? unlabelledAxisHeight : axisHeight);
  return { members, top, memberPitch, clientPitch, clientsTop, axis, height };
}

/** The top of a member's track. */
export function memberRow(r: Rows, member: number): number {
  return r.top + Math.max(0, r.members.indexOf(member)) * r.memberPitch;
}

/** The top of a client's track. Clients are numbered from 0. */
export function clientRow(r: Rows, client: number): number {
  return r.clientsTop + client * r.clientPitch;
}
