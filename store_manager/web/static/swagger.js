// Shows swagger.json, which this same service serves; nothing is loaded from anywhere else.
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
  presets: [SwaggerUIBundle.presets.apis],
});
