/** The part of Postman's sandbox that `guard.js` uses. */
declare const pm: {
  request: { method: string };
  variables: { get(name: string): string; replaceIn(text: string): string };
  collectionVariables: { set(name: string, value: string): void };
  execution: { location: string[]; setNextRequest(name: null): void; skipRequest(): void };
  expect: { fail(message: string): never };
  test(name: string, check: () => void): void;
  sendRequest(
    request: object,
    then: (error: Error | null, response: { code: number; json(): StoreResponse }) => void,
  ): void;
};

/** What `generate.py` writes above `guard.js`. A request's title is "folder > name". */
declare const COLLECTION: {
  dailyWork: string;
  shopName: string;
  sampleSkus: string[];
  /** What to tell while an option is not set. */
  options: Record<string, string>;
  /** The options that a request needs, by its title. */
  needs: Record<string, string[] | undefined>;
  /** The title of the first request that sets a variable. */
  savedBy: Record<string, string>;
};

type StoreResponse = {
  name: string | null;
  version: number;
  orders: { order_id: string; lines: { sku: string }[] }[];
  products: { sku: string }[];
};
