import { Component, type ComponentChildren } from "preact";

/** A render function, and the dependencies whose change makes Memo call it again. */
interface MemoProps {
  /** The children are re-rendered only when one of these values changes, as with useMemo. */
  deps: readonly unknown[];
  children: () => ComponentChildren;
}

/**
 * Re-renders its content only when one of `deps` changes. Caching an element with useMemo would leak memory,
 * because the element references the tree in which it was first rendered.
 */
export class Memo extends Component<MemoProps> {
  override shouldComponentUpdate(next: MemoProps): boolean {
    // If the props object is unchanged, the update comes from a Preact signal that the children read, and
    // must not be skipped.
    return next === this.props || next.deps.some((x, i) => x !== this.props.deps[i]);
  }

  override render({ children }: MemoProps): ComponentChildren {
    return children();
  }
}
