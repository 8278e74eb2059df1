// Shows swagger.json, which this same service serves; nothing is loaded from anywhere else.

const { url, commonCodes } = document.querySelector("#swagger-ui").dataset;

// Swagger UI knows only tags, so each operation gets its group as its tag.
function showGroups(api) {
  const groups = api["x-tagGroups"];
  for (const [path, item] of Object.entries(api.paths)) {
    for (const operation of Object.values(item).filter((one) => one.tags)) {
      const group = groups.find((one) => one.tags.includes(operation.tags[0]));
      operation.tags = [path.includes("/reports/") ? "reports" : (group?.name ?? operation.tags[0])];
    }
  }
  return { ...api, tags: groups.map((one) => ({ name: one.name, description: one["x-description"] })) };
}

// The search

/** Words for the same thing. The API has the first one, and the shop's pages have the others. */
const SYNONYMS = [
  ["user", "customer"],
  ["retire", "retired", "archive", "archived"],
  ["staff", "employee"],
];
const ARTICLES = ["a", "an", "the"];
const UUID = /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
/** Only this role can be searched. The others have most operations, and their names occur in summaries. */
const SEARCHED_ROLE = /For the roles [^.]*\b(webshop)\b/;
const TYPING_PAUSE_MS = 150;

/** Return the words of a text or a path, without capitals, accents, articles and ids. */
function wordsOf(text) {
  const plain = text.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "").replace(UUID, " ");
  return (plain.match(/[\p{L}\p{N}]+/gu) ?? []).filter((word) => !ARTICLES.includes(word));
}

const singularOf = (word) => (word.length > 3 ? word.replace(/ies$/, "y").replace(/s$/, "") : word);

/** Tell whether each searched word begins a word of the operation's method, path or summary, or is a role that it has. */
function matches(operation, searched) {
  const own = wordsOf(`${operation.get("method")} ${operation.get("path")} ${operation.getIn(["operation", "summary"])}`);
  const singulars = own.map(singularOf);
  const synonyms = SYNONYMS.filter((words) => words.some((word) => singulars.includes(word))).flat();
  const known = [...own, ...singulars, ...synonyms];
  const role = operation.getIn(["operation", "description"])?.match(SEARCHED_ROLE)?.[1];
  return searched.every((word) => word === role || known.some((one) => one.startsWith(word) || one === singularOf(word)));
}

/** A plugin that replaces the filter by tag. The filter is the list of the searched words, or false. */
function search({ React }) {
  const h = React.createElement;

  function describeResult(groups) {
    const count = groups.reduce((sum, group) => sum + group.get("operations").size, 0);
    if (count === 0) {
      return "No operation has all of these words. Try fewer words, or others.";
    }
    return count === 1 ? "1 operation" : `${count} operations`;
  }

  function SearchField({ layoutActions, layoutSelectors, specSelectors }) {
    const timer = React.useRef();
    const onChange = (event) => {
      const words = wordsOf(event.target.value);
      event.target.parentElement.scrollIntoView(); // the results would be below the screen
      clearTimeout(timer.current);
      timer.current = setTimeout(() => layoutActions.updateFilter(words.length > 0 && words), TYPING_PAUSE_MS);
    };
    return h(
      "div",
      { className: "wrapper search", role: "search" },
      h("label", { htmlFor: "search" }, "Search the operations"),
      h("input", { id: "search", type: "search", placeholder: "Method, path or summary, such as: post refund", onChange }),
      h("p", { role: "status" }, layoutSelectors.currentFilter() && describeResult(specSelectors.taggedOperations())),
    );
  }

  // Each search opens the groups anew. Afterwards, they are as they were before.
  const openWhileSearching = (Group) => (props) => {
    const searched = props.layoutSelectors.currentFilter();
    const [closedDuring, setClosedDuring] = React.useState();
    const whileSearching = {
      layoutSelectors: { ...props.layoutSelectors, isShown: () => closedDuring !== searched },
      layoutActions: { ...props.layoutActions, show: (_group, isShown) => setClosedDuring(isShown ? null : searched) },
    };
    return h(Group, searched ? { ...props, ...whileSearching } : props);
  };

  // Swagger UI would say that the document has no operations.
  const hideIfEmpty = (Groups) => (props) => (props.specSelectors.taggedOperations().size ? h(Groups, props) : null);

  const opsFilter = (groups, searched) =>
    groups
      .map((group) => group.update("operations", (all) => all.filter((one) => matches(one, searched))))
      .filter((group) => group.get("operations").size > 0);

  return {
    fn: { opsFilter },
    components: { FilterContainer: SearchField },
    wrapComponents: { OperationTag: openWhileSearching, operations: hideIfEmpty },
  };
}

// The errors

/** The description of a response with a Problem lists its errors: "`CODE`: Title; `CODE`: Title". */
const ERROR = /`([A-Z_]+)`: (.*?)(?=; `|$)/g;

const isCommon = ({ code }) => commonCodes.split(" ").includes(code);

function listErrors(response, status) {
  return [...response.get("description").matchAll(ERROR)].map(([, code, title]) => ({ status, code, title }));
}

/** A plugin that gives each error a line in place of an example, and folds those that many operations share. */
function shortErrors({ React }) {
  const h = React.createElement;

  function ErrorRow({ status, code, title }) {
    const href = new URL(`problems/${code}`, new URL(url, location.href)).href;
    const link = h("a", { href, target: "_blank" }, code);
    return h("tr", null, h("td", null, status), h("td", null, link), h("td", null, title));
  }

  const drawTable = (errors) => h("table", null, h("tbody", null, ...errors.map((error) => h(ErrorRow, error))));

  const withShortErrors = (Responses) => (props) => {
    const errors = [...props.responses].flatMap(([status, response]) => listErrors(response, status));
    const others = props.responses.filter((response) => listErrors(response).length === 0);
    const own = errors.filter((error) => !isCommon(error));
    const common = errors.filter(isCommon);
    return h(
      React.Fragment,
      null,
      h(Responses, { ...props, responses: others }),
      h(
        "div",
        { className: "errors-of-operation" },
        h("h4", null, "Errors"),
        h("p", null, "The body of an error is a Problem, which Models shows at the end of this page."),
        own.length > 0 && drawTable(own),
        h("details", null, h("summary", null, `Common errors (${common.length})`), drawTable(common)),
      ),
    );
  };

  return { wrapComponents: { responses: withShortErrors } };
}

window.ui = SwaggerUIBundle({
  url,
  dom_id: "#swagger-ui",
  validatorUrl: null,
  deepLinking: true,
  docExpansion: "none",
  defaultModelsExpandDepth: 0,
  displayRequestDuration: true,
  // People paste their access key alone; the header has a word before it.
  requestInterceptor: (request) => {
    const key = request.headers.Authorization?.trim();
    if (key && !/\s/.test(key)) {
      request.headers.Authorization = `Bearer ${key}`;
    }
    return request;
  },
  responseInterceptor: (response) => {
    if (response.ok && response.body?.["x-tagGroups"]) {
      response.text = JSON.stringify(showGroups(response.body));
    }
    return response;
  },
  presets: [SwaggerUIBundle.presets.apis],
  plugins: [search, shortErrors],
});
