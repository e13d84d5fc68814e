import { signal } from "@preact/signals";
import type { Cause } from "../../engine/types";

/**
 * The violation that the lab is explaining, or null. A banner describes it, and the diagrams highlight the
 * operations and members involved.
 */
export const highlightedViolation = signal<Cause | null>(null);
