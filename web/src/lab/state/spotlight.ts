import { signal } from "@preact/signals";
import type { Cause } from "../../engine/types";

/**
 * The violation that the page explains at the moment, null for none. The timeline highlights
 * its operations, the picture its members, and a text between them gives the reasons.
 */
export const spotlight = signal<Cause | null>(null);
