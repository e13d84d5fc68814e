/** The vertical layout of the timeline's member rows, client rows and time axis, in pixels. */
export interface Rows {
  /** The IDs of the members that have a row in the timeline, from top to bottom. */
  members: readonly number[];
  /** The y coordinate of the first member's row, below the scenario's captions if there are any. */
  top: number;
  /** The vertical distance between member rows, in pixels. */
  memberPitch: number;
  clientPitch: number;
  clientsTop: number;
  axis: number;
  height: number;
}

/** The height of the time axis with its tick labels, in pixels. */
const axisHeight = 22;

/** The height of the time axis without tick labels, in pixels. */
const unlabelledAxisHeight = 10;

/** The pixels reserved above the timeline for the scenario's captions and the violation marker. */
const marksHeight = 18;

/** The row spacing of each timeline density, in pixels. `gap` separates member rows from client rows. */
const pitches = {
  roomy: { memberPitch: 19, clientPitch: 18, gap: 8 },
  dense: { memberPitch: 16, clientPitch: 14, gap: 4 },
};

/** The layout of the single track below the cluster. */
export const overviewRows: Rows = {
  members: [],
  top: 30,
  memberPitch: 0,
  clientPitch: 0,
  clientsTop: 0,
  axis: 30,
  height: 62,
};

/** The options that determine the timeline's vertical layout. */
interface RowsOptions {
  /** Whether to pack the timeline's rows more tightly, as in a short browser window. */
  dense?: boolean;
  /** Whether the axis has no tick labels. */
  hideLabels?: boolean;
  /** Whether to reserve room at the top for the scenario's captions and the violation marker. */
  marks?: boolean;
}

/**
 * Computes the timeline's vertical layout: a row for each ID in `members`, then `clientCount` client rows,
 * then the time axis.
 */
export function layOutRows(members: readonly number[], clientCount: number, options: RowsOptions = {}): Rows {
  const { memberPitch, clientPitch, gap } = pitches[options.dense ? "dense" : "roomy"];
  const top = 6 + (options.marks ? marksHeight : 0);
  const clientsTop = top + members.length * memberPitch + gap;
  const axis = clientsTop + clientCount * clientPitch;
  const height = axis + (options.hideLabels ? unlabelledAxisHeight : axisHeight);
  return { members, top, memberPitch, clientPitch, clientsTop, axis, height };
}

/** Returns the y coordinate of the top of the timeline row for the member with ID `member`. */
export function memberRow(r: Rows, member: number): number {
  return r.top + Math.max(0, r.members.indexOf(member)) * r.memberPitch;
}

/** Returns the y coordinate of the top of the timeline row for the client at index `client`. */
export function clientRow(r: Rows, client: number): number {
  return r.clientsTop + client * r.clientPitch;
}
