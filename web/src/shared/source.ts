/** Set this once the repository is public. Until then, the site shows only how to build from a clone, and no link. */
export const isSourcePublic = false;

export const sourceUrl = "https://github.com/castaway-kv/castaway";
