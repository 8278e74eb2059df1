// Which pieces make the groups of offers such as three for two, and kits. It is the same as in
// `services/shop/piece_groups.py`, step for step. `bases` has the exact saving that each row gets without a group.

import { max, min, sum } from "../../shared/amounts.js";
import { compare, countAll, sumUnits } from "./contenders.js";
import { HUNDRED_PERCENT } from "./shares.js";

/**
 * @import {Budget, Contender, Row, Slot} from "./contenders.js"
 *
 * @typedef {{units: Map<Row, bigint>, saving: bigint}} Taken The units that an offer takes, and its exact saving.
 * @typedef {Map<Contender, Taken>} Groups
 * @typedef {{contender: Contender, slots: Slot[], extra: bigint}} Form
 *   A way to make a group. Beside its reduced pieces, each complete group saves the exact `extra`.
 * @typedef {{form: Form, slot: Slot, shift: bigint, coming: bigint, most: bigint, ofForm: Tally[]}} Tally
 *   Counts the pieces of a part whose groups are still incomplete, in the bits of a state from `shift` on.
 * @typedef {{gain: bigint, before?: Trail, contender?: Contender, row?: Row, saving?: bigint}} Trail
 *   The latest piece that has joined a group, and the gain of all so far.
 * @typedef {Map<bigint, Trail>} States
 */

const COUNT_BITS = 16n;
const COUNT_MASK = (1n << COUNT_BITS) - 1n;
const TALLIES_PER_STEP = 64;

/** Give an offer units of a row. @param {Groups} groups @param {Contender} contender @param {Row} row @param {bigint} units */
export function addUnits(groups, contender, row, units) {
  const taken = groups.get(contender) ?? { units: new Map(), saving: 0n };
  taken.units.set(row, (taken.units.get(row) ?? 0n) + units);
  groups.set(contender, taken);
  return taken;
}

/** @param {Contender} contender */
const exactPriceOf = ({ offer }) => (offer.price ?? 0n) * HUNDRED_PERCENT;

/**
 * The simpler rule: the offer that may gain the most on a piece takes its groups first, and then the next.
 * @param {Contender[]} contenders @param {bigint[]} bases @param {Row[]} rows @param {Budget} budget
 */
export function formInTurn(contenders, bases, rows, budget) {
  const free = rows.map((row) => row.units);
  const leads = contenders.map((one) => ({ one, lead: one.values.map((value, at) => value - bases[at]).reduce(max) }));
  /** @type {Groups} */
  const groups = new Map();
  for (const { one } of leads.sort((first, second) => compare(second.lead, first.lead))) {
    const taken = takeDearest(one, bases, free, budget);
    if (taken.units.size > 0) {
      groups.set(one, taken);
    }
  }
  return groups;
}

/**
 * Make groups of the best `free` pieces, until a group is incomplete or gains nothing.
 * @param {Contender} contender @param {bigint[]} bases @param {bigint[]} free @param {Budget} budget
 */
function takeDearest(contender, bases, free, budget) {
  /** @type {Taken} */
  const taken = { units: new Map(), saving: 0n };
  /** @type {{slot: Slot, queue: Row[]}[]} */
  const inOrder = [];
  for (const slot of contender.slots) {
    budget.count(1 + Math.floor(slot.rows.length / 8));
    const queue = lineUp(contender, slot, bases, free);
    if (queue.length === 0) {
      return taken;
    }
    inOrder.push({ slot, queue });
  }
  const narrowestFirst = [...inOrder].sort((one, other) => one.slot.rows.length - other.slot.rows.length);
  const findNext = () => fill(inOrder, free) ?? fill(narrowestFirst, free);
  for (let found = findNext(); found; found = findNext()) {
    const pieces = [...found.pieces];
    budget.count(4 + 2 * pieces.length);
    const saving = found.reduced * contender.rate - exactPriceOf(contender);
    if (saving <= sum(pieces.map(([row, units]) => bases[row.index] * units))) {
      break;
    }
    const times = pieces.map(([row, units]) => free[row.index] / units).reduce(min);
    taken.saving += saving * times;
    for (const [row, units] of pieces) {
      free[row.index] -= units * times;
      taken.units.set(row, (taken.units.get(row) ?? 0n) + units * times);
    }
  }
  return taken;
}

/** Return the free rows for a part, the best one last. @param {Contender} contender @param {Slot} slot @param {bigint[]} bases @param {bigint[]} free */
function lineUp({ offer, slots, values }, slot, bases, free) {
  const rows = slot.rows.filter((row) => free[row.index]);
  if (offer.price !== null) {
    const costOf = (/** @type {Row} */ row) => row.price * HUNDRED_PERCENT - bases[row.index];
    return rows.sort((one, other) => compare(costOf(other), costOf(one))).reverse();
  }
  return rows.filter((row) => slots.length > 1 || bases[row.index] <= values[row.index]).reverse();
}

/**
 * Return the pieces of the next group and what its reduced pieces cost, or null if it is incomplete.
 * @param {{slot: Slot, queue: Row[]}[]} queues @param {bigint[]} free
 */
function fill(queues, free) {
  /** @type {Map<Row, bigint>} */
  const pieces = new Map();
  let reduced = 0n;
  for (const { slot, queue } of queues) {
    while (queue.length > 0 && !free[queue[queue.length - 1].index]) {
      queue.pop();
    }
    let missing = slot.pieces;
    for (let place = queue.length - 1; missing; place -= 1) {
      const row = queue[place];
      if (!row) {
        return null;
      }
      const units = min(missing, free[row.index] - (pieces.get(row) ?? 0n));
      if (units) {
        pieces.set(row, (pieces.get(row) ?? 0n) + units);
        reduced += row.price * max(min(missing, slot.reduced) - (missing - units), 0n);
        missing -= units;
      }
    }
  }
  return { pieces, reduced };
}

/** Return the offers in sets that share no row with each other, the smallest first. @param {Contender[]} contenders */
export function split(contenders) {
  /** @type {{rows: Set<Row>, members: Contender[]}[]} */
  let sets = [];
  for (const contender of contenders) {
    const touched = sets.filter(({ rows }) => contender.rows.some((row) => rows.has(row)));
    const rows = new Set(contender.rows.concat(...touched.map((set) => [...set.rows])));
    const members = [contender].concat(...touched.map((set) => set.members));
    sets = [...sets.filter((set) => !touched.includes(set)), { rows, members }];
  }
  sets.sort((one, other) => one.rows.size - other.rows.size);
  return sets.map(({ members }) => members.sort((one, other) => compare(one.bit, other.bit)));
}

/**
 * Return the groups that gain the most together, or those of the simpler rule if the budget is too small.
 * @param {Contender[]} contenders @param {bigint[]} bases @param {Row[]} rows @param {Budget} budget
 */
export function formBest(contenders, bases, rows, budget) {
  const best = isPlain(contenders, bases) ? null : search(contenders, bases, budget);
  return best ?? formInTurn(contenders, bases, rows, budget);
}

/** @param {Contender} contender */
const hasSharedRows = ({ slots, rows }) => countAll(slots, (slot) => slot.rows.length) > rows.length;

/** Tell whether the simpler rule is sure to find the best groups. @param {Contender[]} contenders @param {bigint[]} bases */
function isPlain([first, ...others], bases) {
  if (others.length > 0 || hasSharedRows(first)) {
    return false;
  }
  return first.offer.price !== null || !first.rows.some((row) => bases[row.index]);
}

/**
 * Return the one form of an offer, or null if the budget is too small. If a piece fits several parts, the other
 * pieces decide whether it gets a percent. Then each choice is a form.
 * @param {Contender} contender @param {bigint[]} bases @param {Budget} budget
 * @returns {Form[] | null}
 */
function listForms(contender, bases, budget) {
  if (contender.offer.price !== null || !hasSharedRows(contender)) {
    return [{ contender, slots: contender.slots, extra: -exactPriceOf(contender) }];
  }
  const fills = listFills(contender.slots, budget);
  if (!fills) {
    return null;
  }
  /** @type {Map<string, Row[]>} */
  const dearestFirst = new Map();
  for (const pieces of fills) {
    const key = String(pieces.map((row) => row.index).sort((one, other) => one - other));
    const known = dearestFirst.get(key);
    if (!known || (pieces.map((row, at) => row.price - known[at].price).find(Boolean) ?? 0n) > 0n) {
      dearestFirst.set(key, pieces);
    }
  }
  return [...dearestFirst.values()].flatMap((pieces) => {
    const reduced = pieces.slice(-(contender.offer.promotion.discounted ?? 0));
    const extra = sum(reduced.map((row) => row.price)) * contender.rate;
    const slots = [...new Set(pieces)].map((row) => ({ pieces: countOf(row, pieces), reduced: 0n, rows: [row] }));
    return extra > sum(pieces.map((row) => bases[row.index])) ? [{ contender, slots, extra }] : [];
  });
}

/** @param {Row} row @param {Row[]} pieces */
const countOf = (row, pieces) => BigInt(countAll(pieces, (piece) => Number(piece === row)));

/** Return each way to give the parts their pieces, or null if the budget is too small. @param {Slot[]} slots @param {Budget} budget */
function listFills(slots, budget) {
  /** @type {Row[][]} */
  let fills = [[]];
  for (const { pieces: needed, rows } of slots) {
    for (let place = 0; place < needed; place += 1) {
      if (!budget.allows(countAll(fills, (pieces) => 2 + pieces.length) * rows.length)) {
        return null;
      }
      fills = fills.flatMap((pieces) =>
        rows
          .filter((row) => (!place || pieces[pieces.length - 1].index <= row.index) && countOf(row, pieces) < row.units)
          .map((row) => [...pieces, row]),
      );
    }
  }
  return fills;
}

/**
 * Try each piece, the dearest first, in each part and in none. Returns null if the budget is too small.
 * Of the choices that leave the same incomplete groups, only the best goes on.
 * @param {Contender[]} contenders @param {bigint[]} bases @param {Budget} budget
 */
function search(contenders, bases, budget) {
  const rows = [...new Set(contenders.flatMap((one) => one.rows))].sort((one, other) => one.index - other.index);
  const tallies = budget.allows(Number(sumUnits(rows))) ? listTallies(contenders, bases, budget) : null;
  if (!tallies) {
    return null;
  }
  const width = 1 + Math.floor(new Set([...tallies.values()].flat()).size / TALLIES_PER_STEP);
  /** @type {States} */
  let states = new Map([[0n, { gain: 0n }]]);
  for (const row of rows) {
    const fitting = tallies.get(row) ?? [];
    for (let piece = 0; piece < row.units; piece += 1) {
      if (!budget.allows((1 + states.size) * fitting.length * width)) {
        return null;
      }
      states = addPiece(states, row, fitting, bases[row.index]);
    }
    for (const tally of fitting) {
      tally.coming -= row.units;
    }
    for (const tally of fitting) {
      if (!budget.allows(Math.floor((states.size * width) / 4))) {
        return null;
      }
      dropIncompletable(states, tally.ofForm);
    }
  }
  return readTrail(states.get(0n));
}

/** Return the tallies that each row fits, or null if the budget is too small. @param {Contender[]} contenders @param {bigint[]} bases @param {Budget} budget */
function listTallies(contenders, bases, budget) {
  /** @type {Map<Row, Tally[]>} */
  const byRow = new Map();
  let shift = 0n;
  for (const contender of contenders) {
    const forms = listForms(contender, bases, budget);
    const slots = forms?.flatMap((form) => form.slots) ?? [];
    if (!forms || !budget.allows(countAll(slots, (slot) => 4 + Math.floor(slot.rows.length / 4)))) {
      return null;
    }
    for (const form of forms) {
      const mostGroups = form.slots.map((slot) => sumUnits(slot.rows) / slot.pieces).reduce(min);
      /** @type {Tally[]} */
      const ofForm = [];
      for (const slot of form.slots) {
        const tally = { form, slot, shift, coming: sumUnits(slot.rows), most: mostGroups * slot.pieces, ofForm };
        ofForm.push(tally);
        shift += COUNT_BITS;
        for (const row of slot.rows) {
          byRow.set(row, byRow.get(row) ?? []);
          byRow.get(row)?.push(tally);
        }
      }
    }
  }
  return byRow;
}

/** @param {bigint} state @param {Tally} tally */
const countIn = (state, { shift }) => (state >> shift) & COUNT_MASK;

/** @param {States} states @param {Row} row @param {Tally[]} tallies @param {bigint} base */
function addPiece(states, row, tallies, base) {
  const following = new Map(states);
  for (const tally of tallies) {
    const { contender, extra } = tally.form;
    const { pieces, reduced } = tally.slot;
    for (const [state, before] of states) {
      const count = countIn(state, tally);
      if (count === tally.most) {
        continue;
      }
      let saving = count % pieces >= pieces - reduced ? row.price * contender.rate : 0n;
      let after = state + (1n << tally.shift);
      if (count + 1n === pieces && tally.ofForm.every((one) => countIn(after, one) >= one.slot.pieces)) {
        after -= sum(tally.ofForm.map((one) => one.slot.pieces << one.shift));
        saving += extra;
      }
      const gain = before.gain + saving - base;
      const known = following.get(after);
      if (!known || gain > known.gain) {
        following.set(after, { gain, before, contender, row, saving });
      }
    }
  }
  return following;
}

/** Remove the states in which the coming pieces can't complete the groups of one form. @param {States} states @param {Tally[]} tallies */
function dropIncompletable(states, tallies) {
  const ofForm = ((1n << (COUNT_BITS * BigInt(tallies.length))) - 1n) << tallies[0].shift;
  for (const state of states.keys()) {
    if (state & ofForm && !isCompletable(state, tallies)) {
      states.delete(state);
    }
  }
}

/** @param {bigint} state @param {Tally[]} tallies */
function isCompletable(state, tallies) {
  const begun = tallies.map((one) => (countIn(state, one) + one.slot.pieces - 1n) / one.slot.pieces).reduce(max);
  return tallies.every((one) => countIn(state, one) + one.coming >= begun * one.slot.pieces);
}

/** @param {Trail | undefined} latest */
function readTrail(latest) {
  /** @type {Groups} */
  const groups = new Map();
  for (let trail = latest; trail?.contender && trail.row; trail = trail.before) {
    addUnits(groups, trail.contender, trail.row, 1n).saving += trail.saving ?? 0n;
  }
  return groups;
}
