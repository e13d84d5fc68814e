// The parts that all views of the page share.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { assumptions, type Statement } from "../engine/logtable";
import { type Action, Buttons, dropStrayClick } from "../lessons/frame";
import { Dialog } from "../shared/dialog";
import { FittedLogTable } from "../shared/figure/log-table";
import type { TableDrawing, TableLayout } from "../shared/figure/log-table-layout";
import { Icon } from "../shared/figure/targets";
import { LinkBox } from "../shared/link-box";
import { SiteFooter, SiteHeader } from "../shared/site-header";
import { useMediaQuery } from "../shared/size";
import { address, urlOf } from "./address";

interface LayoutProps {
  /** The text beside the table, and the buttons below that. */
  children: ComponentChildren;
  actions: Action[];
  /** The line above the table, and the controls below it. */
  bar: ComponentChildren;
  tools?: ComponentChildren;
  drawing: TableDrawing | undefined;
  overlay?: ((layout: TableLayout) => ComponentChildren) | undefined;
  /** What stands below the table's panel, usually an Explanation. */
  below: ComponentChildren;
  /** Whether the engine is still working on what is shown. */
  isBusy: boolean;
}

export function Layout({ children, actions, bar, tools, drawing, overlay, below, isBusy }: LayoutProps) {
  // With one column, the page scrolls; see logs.css.
  const hasOneColumn = useMediaQuery("(max-width: 1000px)");
  const text = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    // The button that has opened this view is gone.
    if (hasShownView && document.activeElement === document.body)
      text.current?.focus({ preventScroll: true });
    if (hasShownView) scrollTo(0, 0);
    hasShownView = true;
  }, []);

  return (
    <>
      <Header />
      <div class="invent tables">
        <main aria-busy={isBusy}>
          <section class="story-stage" aria-label="The table">
            <div class="panel">
              <div class="bar">{bar}</div>
              {drawing && <FittedLogTable drawing={drawing} overlay={overlay} isHeightFree={hasOneColumn} />}
              {tools}
            </div>
            {below}
          </section>
          <div class="story" onClickCapture={dropStrayClick}>
            {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it can scroll. */}
            <div class="story-text" ref={text} tabIndex={0}>
              {children}
            </div>
            <Buttons actions={actions} />
          </div>
        </main>
        <aside class="assumptions">
          <p>{assumptions} Every run comes from the simulator.</p>
        </aside>
      </div>
      <SiteFooter />
    </>
  );
}

/** Whether the page has had a view before. The first one must not take the focus. */
let hasShownView = false;

function Header() {
  const { practice, homework } = address.value;
  const isAsking = practice !== undefined || homework !== undefined;
  const [isSharing, setSharing] = useState(false);
  return (
    <>
      <SiteHeader current="Learn">
        {homework === undefined && (
          <>
            <a class="link-button" href={urlOf(isAsking ? { t: "" } : { practice: "1" })}>
              {isAsking ? "Enter a table" : "Practice"}
            </a>
            <button type="button" class="link-button" onClick={() => setSharing(true)}>
              Share
            </button>
          </>
        )}
      </SiteHeader>
      <div class="tables">
        <Dialog open={isSharing} title="Share" onClose={() => setSharing(false)}>
          <LinkBox label="This link opens what you see now" url={urlOf(address.value)} />
        </Dialog>
      </div>
    </>
  );
}

interface ExplanationProps {
  statement: Statement;
  tone?: "good" | "bad" | undefined;
  /** The buttons that show a run for the statement. */
  children?: ComponentChildren;
}

/** A statement about the table, right below it. */
export function Explanation({ statement: { claim, why }, tone, children }: ExplanationProps) {
  return (
    <div class={`explanation ${tone ?? ""}`}>
      <p role="status">
        <b>{claim}</b> {why}
      </p>
      {children}
    </div>
  );
}

export function WatchButton({ onClick, children }: { onClick: () => void; children: string }) {
  return (
    <button type="button" class="link" onClick={onClick}>
      <Icon name="play" /> {children}
    </button>
  );
}

/** A tick or a cross. */
export function Sign({ isGood }: { isGood: boolean }) {
  return (
    <span class={isGood ? "sign good" : "sign bad"}>
      <Icon name={isGood ? "keep" : "no"} />
    </span>
  );
}
