/** Whether the user prefers reduced motion, which disables autoplay. False outside a browser. */
export const prefersReducedMotion =
  typeof matchMedia !== "undefined" && matchMedia("(prefers-reduced-motion: reduce)").matches;
