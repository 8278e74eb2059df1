// What promotions take off a basket, in minor units. It is the same as in `services/shop/savings.py`, which has the
// rules; a test compares the two.

import { min, sum, toDecimal, toUnits } from "../../shared/amounts.js";
import { identityOf, identityOfCategory } from "../../shared/identities.js";
import { divide, HUNDRED_PERCENT, rateOf, share } from "./shares.js";

/**
 * @typedef {{product_id: string, category?: string | null, family?: string | null, unit?: string | null, pack_of?: string | null | undefined}} Goods
 * @typedef {{categories: string[], families: string[], products: string[]}} Named
 *
 * @typedef {object} Terms
 * @property {string} promotion_id
 * @property {string} name
 * @property {string} kind
 * @property {number | null} percent
 * @property {string | null} amount
 * @property {string | null} price
 * @property {string | null} minimum
 * @property {number | null} discounted
 * @property {(Named & {count: number})[]} parts
 * @property {string | null} starts_at
 * @property {string | null} ends_at
 * @property {string[]} locations
 * @property {string | null} code
 * @property {string | null} [exclusion_group]
 * @property {string | null} [barcode] Only a kit has one.
 * @property {string[]} [customer_groups]
 * @property {{from: number, percent: number | null, price: string | null}[]} [steps]
 * @typedef {Named & Terms} Promotion As `GET /promotions` has it.
 *
 * @typedef {{from: bigint, rate: bigint, price: bigint | null}} Step
 *
 * @typedef {object} Offer A promotion in the form for computing. Its `parts` have one entry unless it is a group.
 * @property {Promotion} promotion
 * @property {bigint} rate
 * @property {bigint | null} amount
 * @property {bigint | null} price
 * @property {bigint} minimum
 * @property {string | null} exclusionGroup
 * @property {number} kitPieces 0 unless it is a kit. Kits apply first, the largest first.
 * @property {{count: bigint, keys: Set<string>}[]} parts
 * @property {string[]} customerGroups Without any, it is for everybody.
 * @property {Step[]} steps
 *
 * @typedef {{promotionId: string, name: string, code: string | null, amount: bigint, lines: bigint[], units?: bigint[], offer?: Offer}} Saving
 *   `units` has how many units of each line the offer has taken. A saving that a quote has fixed has no `offer`.
 * @typedef {{at: number | Date, location: string}} Occasion
 * @typedef {{index: number, keys: string[], isPiece: boolean, packKey: string | null, price: bigint, units: bigint, unused: bigint, left: bigint, reduced: {units: bigint, saved: bigint}[]}} Row
 *   `unused` counts the units that no promotion has taken, and `left` is the amount after the savings so far.
 *   `reduced` has the units that each promotion has taken. Only a pack has a `packKey`, by which an offer names it.
 * @typedef {{amount: bigint, weights: Map<Row, bigint>}} Found A saving, and the weights by which it is shared.
 */

const MAX_MIXES = 16;
const MAX_KIT_MIXES = 4;

/** @type {WeakMap<Promotion, Offer>} */
const prepared = new WeakMap();
/** Each scan prices all lines again, and normalizing their names is the slowest part. @type {WeakMap<Goods, string[]>} */
const keysOfGoods = new WeakMap();

/** @param {Named} named */
const keysOf = ({ categories, families, products }) => [
  ...categories.map((name) => `c${identityOfCategory(name)}`),
  ...families.map((name) => `f${identityOf(name)}`),
  ...products.map((id) => `p${id}`),
];

/** @param {string} typed */
const cleanCode = (typed) => identityOfCategory(typed).replaceAll(" ", "");

/**
 * @param {Promotion} promotion
 * @param {number} places
 * @returns {Offer}
 */
function prepare(promotion, places) {
  const units = (/** @type {string | null} */ amount) => (amount ? toUnits(amount, places) : null);
  const parts = promotion.kind === "group" ? promotion.parts : [{ ...promotion, count: 1 }];
  const offer = {
    promotion,
    rate: rateOf(String(promotion.percent ?? 0)),
    amount: units(promotion.amount),
    price: units(promotion.price),
    minimum: units(promotion.minimum) ?? 0n,
    exclusionGroup: promotion.exclusion_group ? identityOfCategory(promotion.exclusion_group) : null,
    kitPieces: promotion.barcode ? parts.reduce((pieces, part) => pieces + part.count, 0) : 0,
    parts: parts.map((part) => ({ count: BigInt(part.count), keys: new Set(keysOf(part)) })),
    customerGroups: (promotion.customer_groups ?? []).map(identityOfCategory),
    steps: (promotion.steps ?? []).map((step) => ({
      from: BigInt(step.from),
      rate: rateOf(String(step.percent ?? 0)),
      price: units(step.price),
    })),
  };
  prepared.set(promotion, offer);
  return offer;
}

/**
 * Return why a promotion does not apply, or null if it does.
 * @param {Promotion} promotion
 * @param {Occasion} occasion
 */
export function problemOf({ starts_at, ends_at, locations }, { at, location }) {
  if (ends_at && Date.parse(ends_at) <= Number(at)) {
    return "ended";
  }
  if (starts_at && Number(at) < Date.parse(starts_at)) {
    return "scheduled";
  }
  return locations.length > 0 && !locations.includes(location) ? "elsewhere" : null;
}

/**
 * Return the promotions that apply at a time and location, with these codes, for a customer of this group.
 * @param {Promotion[]} promotions
 * @param {Occasion & {codes?: string[] | undefined, customerGroup?: string | null | undefined, places: number}} occasion
 */
export function offersOf(promotions, occasion) {
  const codes = (occasion.codes ?? []).map(cleanCode);
  const group = occasion.customerGroup ? identityOfCategory(occasion.customerGroup) : null;
  return promotions
    .filter((one) => (!one.code || codes.includes(one.code)) && !problemOf(one, occasion))
    .map((one) => prepared.get(one) ?? prepare(one, occasion.places))
    .filter(({ customerGroups }) => customerGroups.length === 0 || customerGroups.some((one) => one === group));
}

/**
 * Return a typed code in its stored form, and why it can't be used, if it can't.
 * @param {Promotion[]} promotions
 * @param {string} typed
 * @param {Occasion} occasion
 * @returns {{code: string, problem: "unknown" | "ended" | "scheduled" | "elsewhere" | null}}
 */
export function checkCode(promotions, typed, occasion) {
  const code = cleanCode(typed);
  const problems = promotions.filter((one) => one.code === code).map((one) => problemOf(one, occasion));
  return { code, problem: problems.includes(null) ? null : (problems.at(-1) ?? "unknown") };
}

/**
 * @param {Row[]} rows
 * @param {{keys: Set<string>} | undefined} part
 */
const matching = (rows, part) =>
  part?.keys.size ? rows.filter((row) => row.keys.some((key) => part.keys.has(key))) : rows;

/**
 * @param {Offer} offer
 * @param {Row[]} rows
 * @returns {Found}
 */
function saveOnEach({ parts, rate, amount }, rows) {
  const weights = new Map();
  for (const row of matching(rows, parts[0])) {
    if (row.unused && (row.isPiece || amount === null)) {
      weights.set(row, row.unused * (amount === null ? row.price * rate : min(amount, row.price) * HUNDRED_PERCENT));
      row.unused = 0n;
    }
  }
  return { amount: divide(sum([...weights.values()]), HUNDRED_PERCENT), weights };
}

/**
 * Return the pieces of the next group in their order, or null if it is incomplete.
 * @param {{count: bigint, queue: Row[]}[]} parts Each queue has its dearest row last.
 */
function nextGroup(parts) {
  for (const { queue } of parts) {
    while (queue.at(-1)?.unused === 0n) {
      queue.pop();
    }
  }
  return parts.every(({ queue }) => queue.length > 0) ? (fill(parts, false) ?? fill(parts, true)) : null;
}

/**
 * Return the rows that fit each choice of these parts, with the pieces that they have beyond its need.
 * @param {{count: bigint, queue: Row[]}[]} parts
 * @param {Map<Row, bigint>} taken
 */
function sparesOf(parts, taken) {
  const needs = [{ rows: /** @type {Set<Row>} */ (new Set()), need: 0n }];
  for (const { count, queue } of parts) {
    needs.push(...needs.map(({ rows, need }) => ({ rows: new Set([...rows, ...queue]), need: need + count })));
  }
  return needs.map(({ rows, need }) => ({
    rows,
    spare: sum([...rows].map((row) => row.unused - (taken.get(row) ?? 0n))) - need,
  }));
}

/**
 * Give each part its dearest pieces. One that looks ahead leaves what the later parts need.
 * @param {{count: bigint, queue: Row[]}[]} parts
 * @param {boolean} looksAhead
 */
function fill(parts, looksAhead) {
  /** @type {{pieces: [Row, bigint][], taken: Map<Row, bigint>}} */
  const group = { pieces: [], taken: new Map() };
  for (const [at, { count, queue }] of parts.entries()) {
    const spares = looksAhead ? sparesOf(parts.slice(at + 1), group.taken) : [];
    let missing = count;
    for (let place = queue.length - 1; missing; place -= 1) {
      const row = queue[place];
      if (!row) {
        return null;
      }
      const taken = group.taken.get(row) ?? 0n;
      const limits = spares.filter(({ rows }) => rows.has(row));
      const units = limits.reduce((least, { spare }) => min(least, spare), min(missing, row.unused - taken));
      if (units > 0n) {
        for (const limit of limits) {
          limit.spare -= units;
        }
        group.pieces.push([row, units]);
        group.taken.set(row, taken + units);
        missing -= units;
      }
    }
  }
  return group;
}

/**
 * Return what one group saves, times `HUNDRED_PERCENT`.
 * @param {Offer} offer
 * @param {[Row, bigint][]} pieces
 */
function savingOfGroup({ promotion, price, rate }, pieces) {
  if (price !== null) {
    return (sum(pieces.map(([row, units]) => row.price * units)) - price) * HUNDRED_PERCENT;
  }
  let [missing, reduced] = [BigInt(promotion.discounted ?? 0), 0n];
  for (const [row, units] of [...pieces].reverse()) {
    reduced += row.price * min(units, missing);
    missing -= min(units, missing);
  }
  return reduced * rate;
}

/**
 * @param {Offer} offer
 * @param {Row[]} rows
 * @returns {Found}
 */
function saveOnGroups(offer, rows) {
  const parts = offer.parts.map((part) => ({
    count: part.count,
    queue: matching(rows, part)
      .filter((row) => row.isPiece)
      .sort((one, other) => Number(one.price - other.price) || other.index - one.index),
  }));
  const weights = new Map();
  let saved = 0n;
  for (let group = nextGroup(parts); group; group = nextGroup(parts)) {
    const saving = savingOfGroup(offer, group.pieces);
    if (saving <= 0n) {
      break;
    }
    const times = [...group.taken].map(([row, units]) => row.unused / units).reduce(min);
    saved += saving * times;
    for (const [row, units] of group.taken) {
      row.unused -= units * times;
      weights.set(row, (weights.get(row) ?? 0n) + row.price * units * times);
    }
  }
  return { amount: divide(saved, HUNDRED_PERCENT), weights };
}

/**
 * @param {Offer} offer
 * @param {Row[]} rows
 * @returns {Found}
 */
function saveOnSpend({ parts, minimum, rate, amount }, rows) {
  const weights = new Map(matching(rows, parts[0]).map((row) => [row, row.left]));
  const spent = sum([...weights.values()]);
  return { amount: spent < minimum ? 0n : min(amount ?? divide(spent * rate, HUNDRED_PERCENT), spent), weights };
}

/** Return how many pieces count towards the steps of an offer. @param {Row[]} covered */
const countPieces = (covered) => sum(covered.map((row) => (row.isPiece ? row.units : 0n)));

/**
 * Return what a step takes off units of a line, once it is reached. A pack gets a unit price only if the offer names it.
 * @param {Offer} offer @param {Step} step @param {Row} row
 */
function savingOfStep({ parts }, { rate, price }, row, units = row.units) {
  if (price === null) {
    return divide(row.price * units * rate, HUNDRED_PERCENT);
  }
  const takesPrice = row.isPiece && (row.packKey === null || parts[0]?.keys.has(row.packKey));
  return takesPrice && price < row.price ? (row.price - price) * units : 0n;
}

/**
 * Return what a step adds to a line's savings. Units that other promotions have taken are compared apart.
 * @param {Offer} offer @param {Step} step @param {Row} row
 */
function extraOfStep(offer, step, row) {
  const loose = row.units - sum(row.reduced.map(({ units }) => units));
  const extras = row.reduced.map(({ units, saved }) => savingOfStep(offer, step, row, units) - saved);
  return savingOfStep(offer, step, row, loose) + sum(extras.filter((extra) => extra > 0n));
}

/**
 * Return what the best tier of each row saves beyond the row's savings so far.
 * @param {Offer[]} offers
 * @param {Row[]} rows
 */
function findBestTiers(offers, rows) {
  /** @type {Map<Row, {offer: Offer, extra: bigint}>} */
  const best = new Map();
  for (const offer of offers) {
    const covered = matching(rows, offer.parts[0]);
    const pieces = countPieces(covered);
    for (const row of covered) {
      for (const step of offer.steps) {
        const isReached = step.from <= (row.isPiece ? pieces : 1n);
        const extra = isReached ? extraOfStep(offer, step, row) : 0n;
        if (extra > (best.get(row)?.extra ?? 0n)) {
          best.set(row, { offer, extra });
        }
      }
    }
  }
  return best;
}

/**
 * Return the nearest step that would make the pieces of a line cheaper than they are, and the pieces that it lacks.
 * @param {import("./pricing.js").Line[]} lines
 * @param {Offer[]} offers
 * @param {number} index
 * @param {bigint} saved What the line saves now.
 */
export function findNextStep(lines, offers, index, saved) {
  const tiers = offers.filter(({ steps }) => steps.some(({ from }) => from > 1n));
  const rows = tiers.length > 0 ? lines.flatMap(rowsOf) : [];
  const row = rows.find((one) => one.index === index);
  if (!row?.isPiece) {
    return undefined;
  }
  const ahead = tiers
    .filter(({ parts }) => matching([row], parts[0]).length > 0)
    .flatMap((offer) => {
      const pieces = countPieces(matching(rows, offer.parts[0]));
      return offer.steps.map((step) => ({
        step,
        missing: Number(step.from - pieces),
        saving: savingOfStep(offer, step, row),
      }));
    })
    .filter(({ missing, saving }) => missing > 0 && saving > saved);
  return ahead.sort((one, other) => one.missing - other.missing || Number(other.saving - one.saving))[0];
}

/**
 * A weighed line counts as one unit at the price of the line.
 * @param {import("./pricing.js").Line} line
 * @param {number} index
 * @returns {Row[]}
 */
function rowsOf({ product, quantity, unitPrice, pricePer = 1 }, index) {
  if (!product) {
    return [];
  }
  const { product_id, category, family, unit } = product;
  const keys =
    keysOfGoods.get(product) ??
    keysOf({ categories: category ? [category] : [], families: family ? [family] : [], products: [product_id] });
  keysOfGoods.set(product, keys);
  const left = divide(unitPrice * BigInt(quantity), BigInt(pricePer));
  const isPiece = !unit && pricePer === 1;
  const units = isPiece ? BigInt(quantity) : 1n;
  const packKey = product.pack_of ? `p${product_id}` : null;
  return [
    { index, keys, isPiece, packKey, price: isPiece ? unitPrice : left, units, unused: units, left, reduced: [] },
  ];
}

/**
 * Return what each offer takes off each line, for those that save something. Each choice among the codes is tried.
 * @param {import("./pricing.js").Line[]} lines
 * @param {Offer[]} offers
 * @param {(savings: Saving[]) => bigint} totalWith What the customer pays with some savings.
 */
export function savingsOf(lines, offers, totalWith) {
  const rows = offers.length > 0 ? lines.flatMap(rowsOf) : [];
  const fitting = offers.filter(({ parts }) => parts.every((part) => matching(rows, part).length > 0));
  const choices = [fitting];
  for (const code of new Set(fitting.map((one) => one.promotion.code).filter(Boolean))) {
    choices.push(...choices.map((choice) => choice.filter((one) => one.promotion.code !== code)));
  }
  if (choices.length === 1 && (fitting.length === 1 || !fitting.some((one) => one.kitPieces))) {
    return applyBestRivals(lines, rows, fitting);
  }
  return choices
    .map((choice) => chooseKits(lines, rows, choice, totalWith))
    .reduce((best, mix) => (mix.total < best.total ? mix : best)).savings;
}

/**
 * Leave out the kits that would raise the total, as their parts have better offers. A tie goes to the kit.
 * @param {import("./pricing.js").Line[]} lines
 * @param {Row[]} rows
 * @param {Offer[]} offers
 * @param {(savings: Saving[]) => bigint} totalWith
 */
function chooseKits(lines, rows, offers, totalWith) {
  /** @param {Offer[]} kits */
  function mixOf(kits) {
    const chosen = offers.filter((one) => !one.kitPieces || kits.includes(one));
    const savings = applyBestRivals(lines, rows, chosen);
    return { kits, savings, total: totalWith(savings) };
  }
  let mixes = [mixOf([])];
  for (const kit of offers.filter((one) => one.kitPieces)) {
    const wider = mixes.map(({ kits }) => mixOf([...kits, kit]));
    mixes = [...wider, ...mixes].sort((one, other) => Number(one.total - other.total)).slice(0, MAX_KIT_MIXES);
  }
  return mixes[0];
}

/**
 * Take one offer of each exclusion group, so that the basket saves the most.
 * @param {import("./pricing.js").Line[]} lines
 * @param {Row[]} rows
 * @param {Offer[]} offers
 */
function applyBestRivals(lines, rows, offers) {
  const save = (/** @type {Offer[]} */ some) => apply(lines, rows, some);
  const groups = [...new Set(offers.map((one) => one.exclusionGroup).filter((name) => name !== null))]
    .map((group) => offers.filter((one) => one.exclusionGroup === group))
    .filter((rivals) => rivals.length > 1);
  let mixes = [offers.filter((one) => !groups.some((rivals) => rivals.includes(one)))];
  for (const rivals of groups) {
    mixes = mixes
      .flatMap((mix) => rivals.map((rival) => offers.filter((one) => one === rival || mix.includes(one))))
      .map((mix) => ({ mix, saved: sum(save(mix).map(({ amount }) => amount)) }))
      .sort((one, other) => Number(other.saved - one.saved))
      .slice(0, MAX_MIXES)
      .map(({ mix }) => mix);
  }
  return save(mixes[0] ?? []);
}

/**
 * @param {import("./pricing.js").Line[]} lines
 * @param {Row[]} untouched
 * @param {Offer[]} offers
 */
function apply(lines, untouched, offers) {
  const rows = untouched.map((row) => ({ ...row }));
  /** @param {string[]} kinds */
  const offersOfKind = (...kinds) => offers.filter(({ promotion }) => kinds.includes(promotion.kind));
  /** @type {Saving[]} */
  const savings = [];

  /** @param {Offer} offer @param {bigint[]} parts One for each row. @param {bigint[]} taken The same. */
  function deduct(offer, parts, taken) {
    const byLine = lines.map(() => 0n);
    const units = lines.map(() => 0n);
    for (const [place, row] of rows.entries()) {
      byLine[row.index] = parts[place] ?? 0n;
      units[row.index] = taken[place] ?? 0n;
      row.left -= parts[place] ?? 0n;
    }
    const { promotion_id, name, code } = offer.promotion;
    savings.push({ promotionId: promotion_id, name, code, amount: sum(parts), lines: byLine, units, offer });
  }

  /** @param {Offer} offer @param {Found} found @param {bigint[]} taken */
  function deductShares(offer, { amount, weights }, taken) {
    if (amount) {
      const ofRows = rows.map((row) => weights.get(row) ?? 0n);
      deduct(offer, share(amount, ofRows), taken);
    }
  }

  for (const offer of offersOfKind("each", "group").sort((one, other) => other.kitPieces - one.kitPieces)) {
    const before = rows.map(({ unused, left }) => ({ unused, left }));
    const found = (offer.promotion.kind === "each" ? saveOnEach : saveOnGroups)(offer, rows);
    const taken = rows.map((row, place) => before[place].unused - row.unused);
    deductShares(offer, found, taken);
    for (const [place, row] of rows.entries()) {
      if (found.amount && found.weights.has(row)) {
        const { unused, left } = before[place];
        row.reduced = [...row.reduced, { units: unused - row.unused, saved: left - row.left }];
      }
    }
  }
  const tiers = offersOfKind("tiers");
  const best = findBestTiers(tiers, rows);
  for (const offer of tiers) {
    const parts = rows.map((row) => best.get(row)).map((won) => (won?.offer === offer ? won.extra : 0n));
    if (parts.some(Boolean)) {
      const taken = rows.map((row, place) => (parts[place] ? row.units : 0n));
      deduct(offer, parts, taken);
    }
  }
  for (const offer of offersOfKind("spend")) {
    deductShares(offer, saveOnSpend(offer, rows), []);
  }
  return savings;
}

/**
 * Return the `savings` of an offline sale.
 * @param {Saving[]} savings
 * @param {number} places
 */
export const savingsToSend = (savings, places) =>
  savings.flatMap(({ promotionId, name, lines }) =>
    lines.flatMap((amount, line) =>
      amount ? [{ promotion_id: promotionId, name, line, amount: toDecimal(amount, places) }] : [],
    ),
  );
