// The lessons: lessons.html.
import { startLessons } from "../lessons/start";
import { rootElement } from "../shared/site";

startLessons(rootElement());
