// Many of the lab's controls disappear once they've been used, such as "Reconnect all" or the last Undo. The browser
// then drops the focus, which leaves somebody who uses the keyboard with no idea where they are.

const controlSelector = 'a[href], button, input, select, textarea, summary, [tabindex="0"]';

/** A control that had the focus, and those that came before it. */
interface Place {
  control: Element;
  earlier: Element[];
}

/** An open menu has its own place, so that the lab's is still known when the menu closes. */
const places = new WeakMap<Element, Place>();

const currentScope = () => document.querySelector("dialog[open]") ?? document.querySelector(".lab");

const controlsIn = (scope: Element) => [...scope.querySelectorAll<HTMLElement>(controlSelector)];

const isGone = (control: Element) => !control.isConnected || control.matches(":disabled");

function notePlace(): void {
  const scope = currentScope();
  const control = document.activeElement;
  if (!scope || !control || control === document.body) return;

  const isEarlier = (other: Element) =>
    other.compareDocumentPosition(control) & Node.DOCUMENT_POSITION_FOLLOWING;
  places.set(scope, { control, earlier: controlsIn(scope).filter(isEarlier) });
}

/** After a click, the focus should drop, so that Space pauses the run instead of pressing another button. */
function forgetPlace(): void {
  const scope = currentScope();
  if (scope) places.delete(scope);
}

/** If the focused control is gone, focuses the one that has taken its place in the order of Tab. */
function restoreFocus(): void {
  const scope = currentScope();
  const place = scope && places.get(scope);
  if (!place || !isGone(place.control)) return;

  places.delete(scope);
  const isLost = document.activeElement === document.body || document.activeElement === place.control;
  if (!isLost || !document.hasFocus()) return; // an embedded lab must not take the focus from its page

  const usable = controlsIn(scope).filter(
    (control) => !isGone(control) && control.getClientRects().length > 0,
  );
  const previous = usable.findLastIndex((control) => place.earlier.includes(control));
  (usable[previous + 1] ?? usable[previous])?.focus();
}

/** Keeps the keyboard's focus in the lab from now on. */
export function keepFocus(): void {
  let usesPointer = false;
  const onPointer = () => {
    usesPointer = true;
    forgetPlace();
  };
  const onKey = () => {
    usesPointer = false;
    notePlace();
  };
  addEventListener("pointerdown", onPointer, true);
  addEventListener("keydown", onKey, true);
  addEventListener("focusin", () => usesPointer || notePlace());

  const changes = { subtree: true, childList: true, attributeFilter: ["disabled", "open"] };
  new MutationObserver(restoreFocus).observe(document.body, changes);
}
