import type { ComponentChildren } from "preact";
import { openTab, selectTab, shownTabs } from "../state/active-tabs";
import { type Foldable, fold, isFolded, mayFold } from "../state/collapsed-panels";
import { type Group, type Tab, tabs } from "../state/tabs";
import { Digits } from "./digits";
import { Down } from "./icons";

export interface PanelProps {
  class: string;
  label: string;
  /** The content at the right end of the bar. */
  aside?: ComponentChildren;
  /** The content of the bar instead of the label. */
  bar?: ComponentChildren;
  /** The key of the panel's collapsed state. Without one, it can't be collapsed. */
  folds?: Foldable | undefined;
  children: ComponentChildren;
}

/** A bordered section with a title bar. */
export function Panel({ class: name, label, aside, bar, folds, children }: PanelProps) {
  const folded = folds !== undefined && isFolded(folds);
  return (
    <section class={`panel ${name}${folded ? " folded" : ""}`} aria-label={label}>
      <div class="bar">
        {bar ?? <Title label={label} folds={folds} />}
        {aside !== undefined && !folded && <div class="aside">{aside}</div>}
      </div>
      {!folded && children}
    </section>
  );
}

/** The title of a panel. Clicking it collapses or expands the panel, where that is possible. */
export function Title({ label, folds }: Pick<PanelProps, "label" | "folds">) {
  if (folds === undefined || !mayFold()) return <h2>{label}</h2>;
  const folded = isFolded(folds);
  return (
    <h2>
      <button type="button" class="title" aria-expanded={!folded} onClick={() => fold(folds, !folded)}>
        {label} <Down />
      </button>
    </h2>
  );
}

/** Numbers to show after the titles of tabs, unless they are 0. */
type Counts<G extends Group> = { [K in Tab<G>]?: number };

interface TabsProps<G extends Group> {
  label: string;
  folds: Foldable | undefined;
  group: G;
  open: Tab<G>;
  counts: Counts<G>;
}

/** The tabs of a panel. Arrow keys switch between them. Clicking the active tab collapses the panel. */
function Tabs<G extends Group>({ label, group, open, counts, folds }: TabsProps<G>) {
  const shown = shownTabs(group);
  const panel = folds !== undefined && mayFold() ? folds : null;
  const folded = panel !== null && isFolded(panel);
  const choose = (tab: Tab<G>) => {
    if (panel) fold(panel, tab === open && !folded);
    selectTab(group, tab);
  };
  const titles = tabs[group] as Record<Tab<G>, string>;
  const move = (event: KeyboardEvent) => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (step === undefined) return;
    const next = shown[(shown.indexOf(open) + step + shown.length) % shown.length];
    if (!next) return;
    event.preventDefault();
    choose(next);
    document.getElementById(`tab-${next}`)?.focus();
  };
  return (
    <>
      <h2 class="unseen">{label}</h2>
      <div class="tabs" role="tablist" aria-label={label} tabIndex={-1} onKeyDown={move}>
        {shown.map((tab) => (
          <button
            key={tab}
            type="button"
            role="tab"
            id={`tab-${tab}`}
            aria-selected={tab === open}
            aria-controls={`view-${tab}`}
            aria-expanded={panel && tab === open ? !folded : undefined}
            tabIndex={tab === open ? 0 : -1}
            onClick={() => choose(tab)}
          >
            {titles[tab]}
            {counts[tab] ? (
              <>
                {" "}
                <Digits of={counts[tab] ?? 0} />
              </>
            ) : null}
            {panel && tab === open && <Down />}
          </button>
        ))}
      </div>
    </>
  );
}

export interface TabPanelProps<G extends Group> extends Omit<PanelProps, "bar" | "children"> {
  group: G;
  counts?: Counts<G>;
  /** The content above the tab, whichever is open. */
  top?: ComponentChildren;
  /** Renders the content of each tab. */
  views: Record<Tab<G>, () => ComponentChildren>;
}

/** A panel with a group of tabs. It renders nothing if all of them are hidden. */
export function TabPanel<G extends Group>(props: TabPanelProps<G>) {
  const { group, counts = {}, top, views, ...panel } = props;
  const tab = openTab(group);
  if (tab === undefined) return null;
  return (
    <Panel
      {...panel}
      bar={<Tabs label={panel.label} folds={panel.folds} group={group} open={tab} counts={counts} />}
    >
      {top}
      <div class="view" id={`view-${tab}`} role="tabpanel" aria-labelledby={`tab-${tab}`}>
        {views[tab]()}
      </div>
    </Panel>
  );
}
