import { Component, type ComponentChildren } from "preact";

interface MemoProps {
  /** The values on which the content depends. */
  deps: readonly unknown[];
  children: () => ComponentChildren;
}

/**
 * Content that is rendered again only when one of its dependencies changes. An element in useMemo would do
 * the same, but it holds a reference to the tree in which it was first rendered, and thereby to ever older
 * elements.
 */
export class Memo extends Component<MemoProps> {
  override shouldComponentUpdate(next: MemoProps): boolean {
    // When a signal inside has changed, the props are the same object.
    return next === this.props || next.deps.some((x, i) => x !== this.props.deps[i]);
  }

  override render({ children }: MemoProps): ComponentChildren {
    return children();
  }
}
