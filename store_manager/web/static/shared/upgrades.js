// While an upgrade is not finished, servers refuse what only the new release knows.

import { isFromOlderServer, Refused } from "../ui/api.js";

/** Tell whether a request was refused for a field that works only after the upgrade. @param {unknown} error */
export const needsUpgrade = (error) =>
  error instanceof Refused && (error.code === "UPGRADE_UNFINISHED" || Boolean(isFromOlderServer(error)));
