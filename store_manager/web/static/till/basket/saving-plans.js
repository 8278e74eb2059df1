// What a basket saves with one choice of offers. It is the same as in `services/shop/saving_plans.py`, step for step.

import { sum } from "../../shared/amounts.js";
import { bitsOf, compare, countAll, saveOnSpent } from "./contenders.js";
import { addUnits, formBest, formInTurn, split } from "./piece-groups.js";
import { divide, HUNDRED_PERCENT, share } from "./shares.js";

/**
 * @import {Budget, Contender, Row} from "./contenders.js"
 * @import {Groups, Taken} from "./piece-groups.js"
 *
 * @typedef {{contender: Contender, amounts: Map<Row, bigint>, units: Map<Row, bigint>}} Award
 *
 * @typedef {object} Plan
 * @property {bigint[]} left What each row costs after the awards.
 * @property {Award[]} awards
 * @property {bigint} used The offers that have taken a unit or an amount.
 * @property {bigint} exact What the units save before any rounding.
 * @property {boolean} missesMinimum
 */

/** Makes the plans of a basket, and remembers them. */
export class Planner {
  #rows;
  #budget;
  #forUnits;
  /** @type {Map<bigint, Plan>} */
  #plans = new Map();
  /** @type {Map<string, Groups>} */
  #bestGroups = new Map();

  /** @param {Row[]} rows @param {Contender[]} contenders @param {Budget} budget */
  constructor(rows, contenders, budget) {
    /** @param {string[]} kinds */
    const ofKind = (...kinds) => contenders.filter(({ offer }) => kinds.includes(offer.promotion.kind));
    this.#rows = rows;
    this.#budget = budget;
    this.#forUnits = ofKind("each", "tiers");
    this.groups = ofKind("group");
    /** In their order: percents first, and the highest minimum first, as each lowers what the next one counts. */
    this.spends = ofKind("spend").sort(
      ({ offer: one }, { offer: other }) =>
        Number(one.amount !== null) - Number(other.amount !== null) || compare(other.minimum, one.minimum),
    );
  }

  /** Return the best plan with these offers, whatever their exclusion groups. @param {bigint} allowed */
  plan(allowed) {
    const plan = this.#plans.get(allowed) ?? this.#makePlan(allowed, { isSimple: false });
    this.#plans.set(allowed, plan);
    return plan;
  }

  /** Return a plan with these offers, whose groups are formed without a search. @param {bigint} allowed */
  planSimply(allowed) {
    return this.#makePlan(allowed, { isSimple: true });
  }

  /** @param {bigint} allowed @param {{isSimple: boolean}} how */
  #makePlan(allowed, { isSimple }) {
    const rows = this.#rows;
    const forUnits = this.#forUnits.filter((one) => one.bit & allowed);
    const groups = this.groups.filter((one) => one.bit & allowed);
    this.#budget.count(10 + 3 * rows.length + Math.floor((rows.length * (forUnits.length + 2 * groups.length)) / 16));
    const winners = rows.map(({ index }) =>
      forUnits.reduce((best, one) => (one.values[index] > best.values[index] ? one : best), forUnits[0]),
    );
    const bases = winners.map((winner, index) => winner?.values[index] ?? 0n);
    const gaining = groups.filter((one) => one.values.some((value, index) => value > bases[index]));
    const takings = isSimple ? formInTurn(gaining, bases, rows, this.#budget) : this.#formBestGroups(gaining, bases);
    for (const [index, units] of this.#countLoose(takings).entries()) {
      if (units && bases[index]) {
        addUnits(takings, winners[index], rows[index], units).saving += bases[index] * units;
      }
    }
    /** @type {Plan} */
    const plan = {
      left: rows.map((row) => row.price * row.units),
      awards: [],
      used: 0n,
      exact: 0n,
      missesMinimum: false,
    };
    for (const [contender, taken] of takings) {
      plan.exact += taken.saving;
      addAward(plan, { contender, amounts: roundSaving(contender, taken), units: taken.units });
    }
    this.#addSpends(plan, allowed);
    return plan;
  }

  /** @param {Groups} groups */
  #countLoose(groups) {
    const loose = this.#rows.map((row) => row.units);
    for (const taken of groups.values()) {
      for (const [row, units] of taken.units) {
        loose[row.index] -= units;
      }
    }
    return loose;
  }

  /** @param {Contender[]} contenders @param {bigint[]} bases @returns {Groups} */
  #formBestGroups(contenders, bases) {
    const groups = split(contenders).flatMap((rivals) => {
      this.#budget.count(countAll(rivals, (one) => 4 + Math.floor(one.rows.length / 4)));
      const rows = new Set(rivals.flatMap((one) => one.rows));
      const key = `${bitsOf(rivals)} ${[...rows].map((row) => bases[row.index])}`;
      const best = this.#bestGroups.get(key) ?? formBest(rivals, bases, this.#rows, this.#budget);
      this.#bestGroups.set(key, best);
      return [...best];
    });
    return new Map(groups);
  }

  /** @param {Plan} plan @param {bigint} allowed */
  #addSpends(plan, allowed) {
    for (const spend of this.spends.filter((one) => one.bit & allowed)) {
      const leftOf = (/** @type {Row} */ row) => plan.left[row.index];
      const amount = saveOnSpent(spend.offer, sum(spend.rows.map(leftOf)));
      this.#budget.count(4 + Math.floor(spend.rows.length / (amount ? 1 : 8)));
      if (amount) {
        addAward(plan, { contender: spend, amounts: shareAmong(spend.rows, amount, leftOf), units: new Map() });
      } else {
        plan.missesMinimum = true;
      }
    }
  }
}

/** @param {Plan} plan @param {Award} award */
function addAward(plan, award) {
  plan.used |= award.contender.bit;
  for (const [row, amount] of award.amounts) {
    plan.left[row.index] -= amount;
  }
  if ([...award.amounts.values()].some(Boolean)) {
    plan.awards.push(award);
  }
}

/** @param {Contender} contender @param {Taken} taken */
function roundSaving({ offer, values }, { units, saving }) {
  const { kind } = offer.promotion;
  const rows = [...units.keys()].sort((one, other) => one.index - other.index);
  const weightOf = (/** @type {Row} */ row) =>
    (kind === "group" ? row.price : values[row.index]) * (units.get(row) ?? 0n);
  if (kind === "tiers") {
    return new Map(rows.map((row) => [row, divide(weightOf(row), HUNDRED_PERCENT)]));
  }
  return shareAmong(rows, divide(saving, HUNDRED_PERCENT), weightOf);
}

/** @param {Row[]} rows In their order. @param {bigint} amount @param {(row: Row) => bigint} weightOf */
const shareAmong = (rows, amount, weightOf) =>
  new Map(share(amount, rows.map(weightOf)).map((part, place) => [rows[place], part]));
