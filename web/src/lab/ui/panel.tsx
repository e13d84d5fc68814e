import type { ComponentChildren } from "preact";
import { activeTab, selectTab, visibleTabs } from "../state/active-tabs";
import { type CollapsiblePanel, canCollapse, isCollapsed, setCollapsed } from "../state/collapsed-panels";
import { type Tab, type TabGroup, tabs } from "../state/tabs";
import { Digits } from "./digits";
import { Down } from "./icons";

/** The title bar, content and CSS class of a panel of the lab. */
interface PanelProps {
  class: string;
  label: string;
  /** The content at the right end of the title bar. */
  aside?: ComponentChildren;
  /** Replaces the label in the title bar, for example with tabs. */
  bar?: ComponentChildren;
  /** The key under which the collapsed state is stored. A panel without a key can't be collapsed. */
  collapseKey?: CollapsiblePanel | undefined;
  children: ComponentChildren;
}

/** A bordered section with a title bar. */
export function Panel({ class: name, label, aside, bar, collapseKey, children }: PanelProps) {
  const collapsed = collapseKey !== undefined && isCollapsed(collapseKey);
  return (
    <section class={`panel ${name}${collapsed ? " collapsed" : ""}`} aria-label={label}>
      <div class="bar">
        {bar ?? <PanelTitle label={label} collapseKey={collapseKey} />}
        {aside !== undefined && !collapsed && <div class="aside">{aside}</div>}
      </div>
      {!collapsed && children}
    </section>
  );
}

/** The title of a panel. Clicking it collapses or expands the panel, where that is possible. */
export function PanelTitle({ label, collapseKey }: Pick<PanelProps, "label" | "collapseKey">) {
  if (collapseKey === undefined || !canCollapse()) return <h2>{label}</h2>;
  const collapsed = isCollapsed(collapseKey);
  return (
    <h2>
      <button
        type="button"
        class="title"
        aria-expanded={!collapsed}
        onClick={() => setCollapsed(collapseKey, !collapsed)}
      >
        {label} <Down />
      </button>
    </h2>
  );
}

/** Numbers to show after the titles of tabs, unless they are 0. */
type TabCounts<G extends TabGroup> = { [K in Tab<G>]?: number };

/** The tabs to show in a panel's title bar. `open` is the selected tab. */
interface TabsProps<G extends TabGroup> {
  label: string;
  collapseKey: CollapsiblePanel | undefined;
  group: G;
  open: Tab<G>;
  counts: TabCounts<G>;
}

/** The tabs of a panel. Arrow keys switch between them. Clicking the active tab collapses the panel. */
function Tabs<G extends TabGroup>({ label, group, open, counts, collapseKey }: TabsProps<G>) {
  const shown = visibleTabs(group);
  const panel = collapseKey !== undefined && canCollapse() ? collapseKey : null;
  const collapsed = panel !== null && isCollapsed(panel);
  const choose = (tab: Tab<G>) => {
    if (panel) setCollapsed(panel, tab === open && !collapsed);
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
      <h2 class="visually-hidden">{label}</h2>
      <div class="tabs" role="tablist" aria-label={label} tabIndex={-1} onKeyDown={move}>
        {shown.map((tab) => (
          <button
            key={tab}
            type="button"
            role="tab"
            id={`tab-${tab}`}
            aria-selected={tab === open}
            aria-controls={`view-${tab}`}
            aria-expanded={panel && tab === open ? !collapsed : undefined}
            tabIndex={tab === open ? 0 : -1}
            onClick={() => choose(tab)}
          >
            {titles[tab]}
            {counts[tab] ? (
              <>
                {" "}
                <Digits value={counts[tab] ?? 0} />
              </>
            ) : null}
            {panel && tab === open && <Down />}
          </button>
        ))}
      </div>
    </>
  );
}

/** The props of a panel with tabs: which group of tabs it has, and how to render each. */
interface TabPanelProps<G extends TabGroup> extends Omit<PanelProps, "bar" | "children"> {
  group: G;
  counts?: TabCounts<G>;
  /** Content shown below the title bar, regardless of the selected tab. */
  top?: ComponentChildren;
  /** Renders the content of each tab. */
  views: Record<Tab<G>, () => ComponentChildren>;
}

/** A panel with a group of tabs. It renders nothing if all of them are hidden. */
export function TabPanel<G extends TabGroup>(props: TabPanelProps<G>) {
  const { group, counts = {}, top, views, ...panel } = props;
  const tab = activeTab(group);
  if (tab === undefined) return null;
  return (
    <Panel
      {...panel}
      bar={
        <Tabs label={panel.label} collapseKey={panel.collapseKey} group={group} open={tab} counts={counts} />
      }
    >
      {top}
      <div class="view" id={`view-${tab}`} role="tabpanel" aria-labelledby={`tab-${tab}`}>
        {views[tab]()}
      </div>
    </Panel>
  );
}
