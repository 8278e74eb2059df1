import { h } from "../../ui/preact.js";
import { FacetSelect } from "./facets.js";

/** `none` is the label of no category. @param {{ none: string, value: string, onChange: (category: string) => void }} props */
export const CategorySelect = (props) => h(FacetSelect, { facet: "category", hidesLabel: true, ...props });
