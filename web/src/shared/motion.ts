/** Whether the person wants less motion. Then nothing moves by itself. In tests, without a browser, it does. */
export const still =
  typeof matchMedia !== "undefined" && matchMedia("(prefers-reduced-motion: reduce)").matches;
