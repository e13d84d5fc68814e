import { notice } from "../state/notice";
import { Cross } from "../ui/icons";

/** A message that the user can dismiss. */
export function Notice() {
  return (
    <div class="notice" role="status" hidden={notice.value === ""}>
      <p>{notice.value}</p>
      <button
        type="button"
        class="round"
        aria-label="Dismiss"
        onClick={() => {
          notice.value = "";
        }}
      >
        <Cross />
      </button>
    </div>
  );
}
