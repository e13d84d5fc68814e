// The entry point of lessons.html, which hosts the interactive Raft lessons.
import { startLessons } from "../lessons/start";
import { rootElement } from "../shared/site";

startLessons(rootElement());
