CREATE TABLE products (
    id serial PRIMARY KEY,
    sku text NOT NULL UNIQUE,
    name text NOT NULL,
    price numeric(12, 2) NOT NULL,
    terms tsvector GENERATED ALWAYS AS (to_tsvector('simple', sku || ' ' || name)) STORED
);
CREATE INDEX ON products USING gin (terms) WITH (fastupdate = off);

CREATE TABLE stocks (
    product_id integer PRIMARY KEY REFERENCES products,
    quantity integer NOT NULL CHECK (quantity >= 0)
);

CREATE TABLE sales (
    id uuid PRIMARY KEY,
    total numeric(12, 2) NOT NULL,
    sold_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX ON sales (sold_at);

CREATE TABLE lines (
    sale_id uuid REFERENCES sales,
    product_id integer,
    quantity integer NOT NULL,
    price numeric(12, 2) NOT NULL,
    PRIMARY KEY (sale_id, product_id)
);

CREATE TABLE movements (
    product_id integer,
    id bigserial,
    delta integer NOT NULL,
    sale_id uuid,
    moved_at timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (product_id, id)
);
