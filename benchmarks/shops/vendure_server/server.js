// Vendure for `make bench-peers`: one process, which also runs its jobs, on an empty database.
const vendure = require("@vendure/core");

const { DATABASE_URL, HOST, PORT, OWNER_PASSWORD } = process.env;

const cash = new vendure.PaymentMethodHandler({
  code: "cash",
  description: [{ languageCode: "en", value: "Cash" }],
  args: {},
  createPayment: (_context, _order, amount) => ({ amount, state: "Settled" }),
  settlePayment: () => ({ success: true }),
});

const config = {
  apiOptions: { hostname: HOST, port: Number(PORT), cors: false, introspection: false },
  authOptions: { tokenMethod: "bearer", superadminCredentials: { identifier: "owner", password: OWNER_PASSWORD } },
  dbConnectionOptions: {
    type: "postgres",
    url: DATABASE_URL,
    synchronize: true,
    extra: { max: 50, idleTimeoutMillis: 0 },
  },
  paymentOptions: { paymentMethodHandlers: [cash] },
  orderOptions: {
    // Like the store, it reserves units before the payment. By default it would do so afterwards.
    stockAllocationStrategy: { shouldAllocateStock: (_context, _from, to) => to === "ArrangingPayment" },
    process: [
      vendure.configureDefaultOrderProcess({
        arrangingPaymentRequiresCustomer: false,
        arrangingPaymentRequiresShipping: false,
      }),
    ],
  },
  logger: new vendure.DefaultLogger({ level: vendure.LogLevel.Warn }),
  plugins: [vendure.DefaultSearchPlugin.init({ bufferUpdates: true, indexStockStatus: false })],
};

async function main() {
  const app = await vendure.bootstrap(config);
  await app.get(vendure.Populator).populateInitialData({
    defaultLanguage: "en",
    defaultZone: "Canada",
    countries: [{ name: "Canada", code: "CA", zone: "Canada" }],
    taxRates: [{ name: "standard", percentage: 14.975 }],
    shippingMethods: [],
    collections: [],
    paymentMethods: [{ name: "cash", handler: { code: "cash", arguments: [] } }],
  });
  await app.get(vendure.JobQueueService).start();
  console.log("Vendure is ready");
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
