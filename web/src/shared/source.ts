/** Set this once the repository is public. Until then, the site hides every link to it. */
export const isSourcePublic = false;

export const sourceUrl = "https://github.com/castaway-kv/castaway";
