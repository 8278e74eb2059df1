// Shows swagger.json, which this same service serves; nothing is loaded from anywhere else.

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

window.ui = SwaggerUIBundle({
  url: document.querySelector("#swagger-ui").dataset.url,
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
});
