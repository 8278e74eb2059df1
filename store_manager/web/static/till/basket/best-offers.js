// Chooses the offers that give a basket its lowest total. It is the same as in `services/shop/best_offers.py`, step
// for step.

import { max, sum } from "../../shared/amounts.js";
import { bitsOf, compare, saveOnSpent, sumPrices } from "./contenders.js";
import { Planner } from "./saving-plans.js";
import { divide, HUNDRED_PERCENT } from "./shares.js";

/**
 * @import {Budget, Contender, Row} from "./contenders.js"
 * @import {Plan} from "./saving-plans.js"
 */

const STEPS_TO_PRICE_A_ROW = 100;

/**
 * Return the plan with the lowest total. That is the sum of the rows, unless `totalWith` tells it.
 * @param {Row[]} rows @param {Contender[]} contenders @param {Budget} budget
 * @param {((plan: Plan) => bigint) | undefined} totalWith
 */
export function choose(rows, contenders, budget, totalWith) {
  const planner = new Planner(rows, contenders, budget);
  if (contenders.length === 1) {
    return planner.plan(contenders[0].bit);
  }
  const search = new Search(rows, contenders, planner, budget);
  search.tryEachAlone();
  search.lowerSum();
  if (totalWith) {
    search.lowerTotal(totalWith);
  }
  return search.best;
}

/** @param {Contender} contender */
const isSpend = ({ offer }) => offer.promotion.kind === "spend";

/** @param {Contender} spend */
const mostOfSpend = ({ offer, rows }) => saveOnSpent(offer, sumPrices(rows));

/** Return the most that an exact amount can become if it is rounded in so many parts. @param {bigint} exact @param {number} roundings */
const boundRounded = (exact, roundings) => (2n * exact + BigInt(roundings) * HUNDRED_PERCENT) / (2n * HUNDRED_PERCENT);

/** Has the `best` plan so far. It begins with that of the simpler rule. */
class Search {
  #rows;
  #contenders;
  #planner;
  #budget;
  #fullPrice;
  #exclusionGroups;

  /** @param {Row[]} rows @param {Contender[]} contenders @param {Planner} planner @param {Budget} budget */
  constructor(rows, contenders, planner, budget) {
    this.#rows = rows;
    this.#contenders = contenders;
    this.#planner = planner;
    this.#budget = budget;
    this.#fullPrice = sumPrices(rows);
    this.#exclusionGroups = [...new Set(contenders.map(({ offer }) => offer.exclusionGroup))]
      .filter((name) => name !== null)
      .map((name) => contenders.filter(({ offer }) => offer.exclusionGroup === name))
      .filter((members) => members.length > 1);
    this.best = planner.planSimply(this.#chooseSimply());
  }

  /** Take from each exclusion group in turn the offer that may add the most to those that are taken. */
  #chooseSimply() {
    let allowed = bitsOf(this.#contenders) - bitsOf(this.#exclusionGroups.flat());
    const bases = this.#rows.map(() => 0n);
    /** @param {Contender} taken */
    function raiseBases({ values }) {
      for (const [index, value] of values.entries()) {
        bases[index] = max(bases[index], value);
      }
    }
    this.#contenders.filter((one) => one.bit & allowed).forEach(raiseBases);
    for (const members of this.#exclusionGroups) {
      this.#budget.count(Math.floor((members.length * this.#rows.length) / 6));
      const gains = members.map((one) => estimateGain(one, bases));
      const chosen = members[gains.indexOf(gains.reduce(max))];
      allowed |= chosen.bit;
      raiseBases(chosen);
    }
    return allowed;
  }

  /** Make sure that the best plan is no worse than any one offer. Only a group whose parts share rows needs steps for that. */
  tryEachAlone() {
    const bounds = this.#contenders.map((one) => ({ bit: one.bit, most: boundSavingAlone(one) }));
    for (const { bit, most } of bounds.sort((one, other) => compare(other.most, one.most))) {
      if (this.#fullPrice - most >= sum(this.best.left)) {
        break;
      }
      this.#keepIfLower(this.#planner.plan(bit));
    }
  }

  /** @param {Plan} plan */
  #keepIfLower(plan) {
    if (sum(plan.left) < sum(this.best.left)) {
      this.best = plan;
    }
  }

  /** Look for the plan with the lowest sum of the rows. */
  lowerSum() {
    for (const plan of this.#walk((wider, allowed) => this.#boundSum(wider, allowed) < sum(this.best.left))) {
      this.#keepIfLower(plan);
    }
  }

  /** Return a sum that no choice among these offers gets below. @param {Plan} plan That of all. @param {bigint} allowed */
  #boundSum(plan, allowed) {
    let left = max(this.#fullPrice - boundRounded(plan.exact, this.#rows.length + this.#planner.groups.length), 0n);
    let further = 0n;
    for (const spend of this.#planner.spends.filter((one) => one.bit & allowed)) {
      if (spend.offer.amount === null && spend.rows.length === this.#rows.length) {
        left -= divide(left * spend.rate, HUNDRED_PERCENT);
      } else {
        further += mostOfSpend(spend);
      }
    }
    return max(left - further, 0n);
  }

  /** Look for a plan that costs less after discounts and taxes, because it saves on other rows. @param {(plan: Plan) => bigint} totalWith */
  lowerTotal(totalWith) {
    const steps = STEPS_TO_PRICE_A_ROW * (1 + this.#rows.length);
    let lowest = null;
    for (const plan of this.#walk(() => true)) {
      if (plan.left.every((left, index) => left >= this.best.left[index])) {
        continue;
      }
      if (!this.#budget.allows(lowest === null ? 2 * steps : steps)) {
        return;
      }
      lowest ??= totalWith(this.best);
      const total = totalWith(plan);
      if (total < lowest) {
        this.best = plan;
        lowest = total;
      }
    }
  }

  /**
   * Yield the plan of each choice that keeps to the exclusion groups, unless a wider one is not promising.
   * @param {(plan: Plan, allowed: bigint) => boolean} isPromising
   */
  *#walk(isPromising) {
    const waiting = [bitsOf(this.#contenders)];
    const seen = new Set(waiting);
    let contested = null;
    while (waiting.length > 0 && this.#budget.allows(10 + this.#contenders.length)) {
      const allowed = waiting.pop() ?? 0n;
      const plan = this.#planner.plan(allowed);
      if (!isPromising(plan, allowed)) {
        continue;
      }
      let narrower = this.#resolveClash(plan, allowed);
      if (narrower.length === 0) {
        yield plan;
        contested ??= this.#findContested();
        const doubtful = plan.missesMinimum ? plan.used : plan.used & contested;
        narrower = this.#contenders.filter((one) => one.bit & doubtful).map((one) => allowed - one.bit);
      }
      for (const choice of narrower.filter((one) => !seen.has(one)).reverse()) {
        waiting.push(choice);
        seen.add(choice);
      }
    }
  }

  /** Return the choices that settle the first exclusion group of which a plan uses several offers, if any. @param {Plan} plan @param {bigint} allowed */
  #resolveClash(plan, allowed) {
    for (const members of this.#exclusionGroups) {
      const used = members.filter((one) => one.bit & plan.used);
      if (used.length > 1) {
        const others = allowed & ~bitsOf(members);
        return [...used.map((one) => others | one.bit), allowed - bitsOf(used)];
      }
    }
    return [];
  }

  /** Return the offers that share a row with another. To leave out any other helps only to reach a minimum. */
  #findContested() {
    const onUnits = this.#contenders.filter((one) => !isSpend(one));
    const offersByRow = this.#rows.map(() => 0);
    for (const row of onUnits.flatMap((one) => one.rows)) {
      offersByRow[row.index] += 1;
    }
    return bitsOf(onUnits.filter((one) => one.rows.some((row) => offersByRow[row.index] > 1)));
  }
}

/** @param {Contender} contender @param {bigint[]} bases */
function estimateGain(contender, bases) {
  const { offer, rows, values } = contender;
  if (isSpend(contender)) {
    const saved = sum(rows.map((row) => bases[row.index] * row.units)) / HUNDRED_PERCENT;
    return saveOnSpent(offer, sumPrices(rows) - saved) * HUNDRED_PERCENT;
  }
  return sum(rows.map((row) => max(values[row.index] - bases[row.index], 0n) * row.units));
}

/** @param {Contender} contender */
function boundSavingAlone(contender) {
  if (isSpend(contender)) {
    return mostOfSpend(contender);
  }
  const { offer, rows, values } = contender;
  return boundRounded(sum(rows.map((row) => values[row.index] * row.units)), offer.steps.length > 0 ? rows.length : 1);
}
