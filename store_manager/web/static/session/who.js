import { url } from "../ui/api.js";
import { h } from "../ui/preact.js";
import { useSession } from "../ui/session.js";
import { texts } from "../ui/texts.js";

const t = texts("ui");

/** Shows in the bar who is signed in. */
export function Who() {
  const { session, mustSignIn } = useSession();
  const label = mustSignIn ? t("sign_in") : session?.name;
  return label ? h("a", { href: url("/sign-in") }, label) : null;
}
