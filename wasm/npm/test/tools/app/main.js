import * as castaway from "castaway";

window.castaway = castaway;
