// The lessons: lessons.html.
import { startLessons } from "../lessons/start";
import { root } from "../shared/site";

startLessons(root());
