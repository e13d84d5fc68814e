// Runs at the top of each page, before its scripts have arrived. Old browsers must understand it: use only ES2015.
(() => {
  function replacePage(sentence) {
    stop();
    const body = document.createElement("body");
    body.style.cssText = "margin: 2rem; font: 1.25rem sans-serif";
    body.textContent = sentence;
    document.body = body;
  }

  // The build can't lower these.
  const features = ["selector(:has(a))", "(color: color-mix(in oklab, red, blue))", "(height: 1lh)"];
  if (!(window.DecompressionStream && [].toSorted && features.every((f) => CSS.supports(f)))) {
    replacePage("This browser is too old for Castaway, which needs at least BROWSERS.");
  }

  // A host or an extension may add files from elsewhere. The policy blocks them, and the page works without them.
  const isOwnFile = (element) =>
    element instanceof Element &&
    element.matches("script, [rel=stylesheet]") &&
    String(element.src || element.href).startsWith(`${location.origin}/`);

  addEventListener(
    "error",
    (event) => {
      if (!isOwnFile(event.target)) return;
      replacePage("This page couldn't be loaded. Check your connection. ");
      const retry = document.body.appendChild(document.createElement("button"));
      retry.textContent = "Try again";
      retry.onclick = () => location.reload();
    },
    true,
  );

  // A prerendered button does nothing yet. Rendering may replace its element, so it is found again by its name.
  const buttons = "button, [role=button]";
  const nameOf = (button) => button.getAttribute("aria-label") || button.textContent;
  let clicked;
  addEventListener("click", (event) => {
    const button = event.target.closest(buttons);
    if (button) clicked = nameOf(button);
  });
  addEventListener(
    "rendered",
    () => {
      const button = Array.from(document.querySelectorAll(buttons)).find((b) => nameOf(b) === clicked);
      if (button) button.dispatchEvent(new MouseEvent("click", { bubbles: true, detail: 1 }));
    },
    { once: true },
  );
})();
