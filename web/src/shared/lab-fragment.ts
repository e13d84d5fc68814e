/**
 * Matches a URL fragment that's meant for the lab. The service worker is a classic script and can't import a module
 * that the pages use too, so vite.config.ts copies this pattern into it.
 */
export const labFragment = /^#((lab|file)(&|$)|\w+=)/;
