import { Component, type ComponentChildren } from "preact";

/** A render function, and the dependencies whose change makes Memo call it again. */
interface MemoProps {
  /** The values on which the content depends. */
  deps: readonly unknown[];
  children: () => ComponentChildren;
}

/**
 * Re-renders its content only when one of `deps` changes. Caching an element with useMemo would leak memory,
 * because the element references the tree in which it was first rendered.
 */
export class Memo extends Component<MemoProps> {
  override shouldComponentUpdate(next: MemoProps): boolean {
    // Identical props mean that a signal read by the content triggered this update, so it must render.
    return next === this.props || next.deps.some((x, i) => x !== this.props.deps[i]);
  }

  override render({ children }: MemoProps): ComponentChildren {
    return children();
  }
}
