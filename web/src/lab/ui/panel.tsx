import type { ComponentChildren } from "preact";
import { activeTab, selectTab, visibleTabs } from "../state/active-tabs";
import { groupLabels, type Tab, type TabGroup, tabs } from "../state/tabs";

interface TabPanelProps<G extends TabGroup> {
  group: G;
  /** The controls beside the tabs. */
  aside: ComponentChildren;
  /** Renders the content of each tab. */
  views: Record<Tab<G>, () => ComponentChildren>;
}

/** A group of tabs, and the content of the selected one. Arrow keys switch between them. */
export function TabPanel<G extends TabGroup>({ group, aside, views }: TabPanelProps<G>) {
  const shown = visibleTabs(group);
  const open = activeTab(group);
  if (open === undefined) return null;

  const titles = tabs[group] as Record<Tab<G>, string>;
  const move = (event: KeyboardEvent) => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    const next = step && shown[(shown.indexOf(open) + step + shown.length) % shown.length];
    if (!next) return;
    event.preventDefault();
    selectTab(group, next);
    document.getElementById(`tab-${next}`)?.focus();
  };
  return (
    <>
      <div class="bar">
        <div class="tabs" role="tablist" aria-label={groupLabels[group][0]} tabIndex={-1} onKeyDown={move}>
          {shown.map((tab) => (
            <button
              key={tab}
              type="button"
              role="tab"
              id={`tab-${tab}`}
              aria-selected={tab === open}
              aria-controls={`view-${tab}`}
              tabIndex={tab === open ? 0 : -1}
              onClick={() => selectTab(group, tab)}
            >
              {titles[tab]}
            </button>
          ))}
        </div>
        <div class="aside">{aside}</div>
      </div>
      <div class="view" id={`view-${open}`} role="tabpanel" aria-labelledby={`tab-${open}`}>
        {views[open]()}
      </div>
    </>
  );
}
