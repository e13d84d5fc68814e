/** Set this once the repository is public. Until then, the site doesn't link to it or to its releases. */
export const isSourcePublic = false;

export const sourceUrl = "https://github.com/castaway-kv/castaway";
