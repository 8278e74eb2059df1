import assert from "node:assert/strict";
import { test } from "node:test";
import { planDissolving, planRenaming } from "../../store_manager/web/static/office/customers/group-plans.js";

const NOW = "2027-01-03T12:00:00.000Z";
const promotion = (promotion_id, status, ...customer_groups) => ({ promotion_id, status, customer_groups });
const PROMOTIONS = [
  promotion("own", "RUNNING", "Chefs d’œuvre"),
  promotion("shared", "RUNNING", "Staff", " CHEFS D'OEUVRE"),
  promotion("planned", "SCHEDULED", "chefs d'oeuvre"),
  promotion("ended", "ENDED", "Chefs d’œuvre"),
  promotion("other", "RUNNING", "Chefs"),
  promotion("everybody", "RUNNING"),
];
const bodies = (changes) => Object.fromEntries(changes.map((one) => [one.promotion_id, one.body]));

test("a renamed group has its prices under both names until its customers have moved", () => {
  const { before, after } = planRenaming(PROMOTIONS, "Chefs d'oeuvre", "Pros");
  assert.deepEqual(bodies(before).shared, { customer_groups: ["Staff", " CHEFS D'OEUVRE", "Pros"] });
  assert.deepEqual(bodies(after), {
    own: { customer_groups: ["Pros"] },
    shared: { customer_groups: ["Staff", "Pros"] },
    planned: { customer_groups: ["Pros"] },
    ended: { customer_groups: ["Pros"] },
  });
});

test("the promotions of a dissolved group end, and never become everybody's", () => {
  assert.deepEqual(bodies(planDissolving(PROMOTIONS, "Chefs d'oeuvre", NOW)), {
    own: { ends_at: NOW },
    shared: { customer_groups: ["Staff"] },
    planned: { starts_at: null, ends_at: NOW },
  });
});
