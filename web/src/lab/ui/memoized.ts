import { Component, type ComponentChildren, type FunctionComponent, h } from "preact";

/** Returns a component that is rendered again only when one of its properties changes. */
export function memoized<P extends object>(view: (props: P) => ComponentChildren): FunctionComponent<P> {
  class Memoized extends Component<P> {
    override shouldComponentUpdate(next: P): boolean {
      return shallowDiffers(this.props as P, next);
    }

    override render() {
      return h(view as FunctionComponent<P>, this.props as P & { key?: string });
    }
  }
  return Memoized as unknown as FunctionComponent<P>;
}

/** Whether any property differs between `now` and `next`, compared with !==. */
function shallowDiffers(now: object, next: object): boolean {
  const [a, b] = [now as Record<string, unknown>, next as Record<string, unknown>];
  return Object.keys({ ...a, ...b }).some((key) => a[key] !== b[key]);
}
