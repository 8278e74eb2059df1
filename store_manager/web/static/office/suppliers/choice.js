// Asks who has delivered goods without a purchase order, so that its page and its bill find them.

import { useLoad } from "../../ui/loading.js";
import { h } from "../../ui/preact.js";
import { Select } from "../../ui/select.js";
import { may } from "../../ui/session.js";
import { texts } from "../../ui/texts.js";
import { listSuppliers } from "./form.js";

const t = texts("bills");

/** A shop without suppliers is not asked. @param {{ value: string, disabled: boolean, onChange: (id: string) => void }} props */
export function SupplierChoice(props) {
  const { data: suppliers = [] } = useLoad(async () => (may("list_suppliers") ? listSuppliers() : []), []);
  const options = [["", t("own_suppliers")], ...suppliers.map((one) => [String(one.supplier_id), one.name])];
  return suppliers.length > 0 && h(Select, { label: t("supplier_of_delivery"), options, ...props });
}
