"""The fields that a column can be, and what the name of a column says."""

from __future__ import annotations

import re
from dataclasses import dataclass
from decimal import Decimal
from functools import lru_cache

from store_manager.services.common.texts import fold
from store_manager.spreadsheets.formats.encodings import mend

PURCHASING_FIELDS = (
    *("order_status", "expected_on", "variant_id", "rejected", "free", "discount_rate", "freight"),
    *("lead_days", "contact", "address", "pack_size", "purchase_cost", "prices", "reorder_points", "reorder_targets"),
)
"""Only some kinds of files know these by their names."""

NAMES = {
    "sku": (
        "sku, ugs, reference, ref, item number, item no, item code, product code, article number, article no, "
        "article code, part number, part no, stock keeping unit, code article, code produit, reference article, "
        "reference produit, ref article, ref produit, numero d article, no d article, no article, code, stock code, "
        "sku code, sku id, sku number, product number, stock number, internal reference, reference interne, "
        "default code, plu, artikelnummer, codigo, referencia, codice, артикул, riferimento interno, "
        "referencia interna, interne referenz, cod, clave, codigo interno, art nr, artikel nr, artikelcode, kode"
    ),
    "barcode": (
        "barcode, bar code, ean, ean13, ean 13, gtin, gtin13, gtin 13, upc, ean upc, upc ean, code barre, "
        "code barres, codes barres, code a barres, gencod, gencode, code ean, isbn, barcode number, upc code, "
        "ean code, codigo de barras, codigo barras, codigo de barra, codigo barra, cod barras, codice a barre, "
        "strichcode, streepjescode"
    ),
    "name": (
        "name, nom, product name, item name, nom du produit, nom produit, nom de l article, designation, libelle, "
        "intitule, product, produit, title, titre, libelle produit, libelle article, produits, products, item, "
        "items, article, articles, producto, nome, produto, artikelname, bezeichnung, naam, имя, название, "
        "наименование, articulo, prodotto, articolo, produkt, produktname, artikelbezeichnung, productnaam, "
        "artikelnaam, nama, produk, titulo, titolo, titel, artikeltext, artikeltext1, اسم المنتج, الاسم, nazwa, "
        "naziv, nazev, 商品名, 商品名称, product template"
    ),
    "full_name": "full name, nom complet, customer name, nom du client, customer, client",
    "last_name": "last name, surname, family name, nom de famille",
    "first_name": "first name, prenom, given name",
    "price": (
        "price, prix, selling price, sell price, sales price, retail price, retail, our price, regular price, "
        "final price, prix de vente, prix vente, pv, tarif regulier, precio, precio de venta, precio venta, "
        "precio normal, preis, verkaufspreis, preco, prezzo, regularer preis, prezzo di listino, prijs, "
        "reguliere prijs, цена, базовая цена, prezzo di vendita, preco de venda, verkoopprijs, precio publico, "
        "precio al publico, pvp, prezzo al pubblico, precio final, p venta, preco venda, valor de venda, "
        "valor venda, prezzo vendita, vk, vk preis, harga jual, harga, السعر, cena, pris, 価格, 价格"
    ),
    "currency": "currency, devise, monnaie, currency code, moneda, moeda, valuta, wahrung",
    "category": (
        "category, categorie, product category, categorie de produit, department, famille, rayon, categories, "
        "category name, main category, categoria, categorias, kategorie, product line, group, product type, "
        "type de produit, type, kategorien, категория, категории, department name, rubro, familia, departamento, "
        "grupo, warengruppe, reparto, kategori, gruppe, artikelgruppe, القسم, الفية, kategoria"
    ),
    "low_stock_at": (
        "low stock at, minimum stock, min stock, stock minimum, stock mini, stock min, reorder point, reorder level, "
        "seuil d alerte, seuil, minimum, low stock, low stock amount, stock minimo, estoque minimo, mindestbestand, "
        "scorta minima, stok minimum"
    ),
    "description": (
        "description, descriptif, long description, description longue, details, short description, desc, "
        "descripcion, descricao, beschreibung, descrizione, описание, description html, omschrijving, beschrijving, "
        "deskripsi"
    ),
    "on_hand": (
        "stock, in stock, on hand, quantity on hand, qty on hand, quantity in stock, stock on hand, counted, "
        "en stock, quantite en stock, qte en stock, stock actuel, inventaire, compte, units in stock, "
        "stock quantity, stock qty, stock level, stock count, current stock, opening stock, inventory, "
        "inventory quantity, inventory qty, count in stock, available quantity, quantity available, bestand, "
        "existencias, estoque, inventario, lager, magazzino, voorraad, запасы, quantita in possesso, "
        "cantidad a mano, quantite disponible, opening quantity, opening qty, initial stock, initial quantity, "
        "stock initial, existencia, stock actual, estoque atual, quantidade em estoque, lagerbestand, giacenza, "
        "stok, qtd estoque"
    ),
    "received": (
        "received, delivered, quantity received, qty received, quantity delivered, qty delivered, quantity shipped, "
        "qty shipped, shipped, quantite recue, qte recue, quantite livree, qte livree, recu, livre, livree, expedie, "
        "units received, units shipped, received qty, received quantity, shipped qty, delivered qty"
    ),
    "quantity": (
        "quantity, qty, quantite, qte, units, unites, pieces, count, nombre, cantidad, menge, quantidade, qtd, qtde, "
        "quantita, anzahl, aantal, jumlah"
    ),
    "email": (
        "email, e mail, email address, e mail address, courriel, adresse e mail, adresse email, adresse courriel, "
        "adresse electronique, mail, adresse mail, customer email"
    ),
    "phone": (
        "phone, telephone, tel, phone number, telephone number, numero de telephone, no de telephone, no telephone, "
        "mobile, mobile phone, cell phone, cell, portable, tel portable, cellulaire, mobile number, home phone, "
        "work phone, main phone, customer phone, default address phone, billing phone, shipping phone"
    ),
    "id": "product id, item id, article id, id produit, product key, uniq id, unique id, asin, id, external id",
    "barcodes": "barcodes, other barcodes, additional barcodes, autres codes barres",
    "unit_price": (
        "unit price, price per unit, price each, list price, base price, public price, original price, "
        "prix unitaire, prix public, pu, p u, tarif, current price, precio unitario, precio unidad, precio de lista, "
        "precio lista, preco unitario, valor unitario, valor, prezzo unitario, einzelpreis, stuckpreis, stukprijs, "
        "harga satuan, net price, prix net, pu net"
    ),
    "advised_price": (
        "rrp, msrp, mrp, prix conseille, srp, rsp, suggested retail, suggested retail price, suggested price, "
        "sugg retail, recommended retail, recommended retail price, recommended price, rec retail, "
        "prix de vente conseille, prix public conseille, pv conseille, pvc, ppc, pvp recomendado, pvpr, "
        "precio sugerido, precio recomendado, preco sugerido, uvp, adviesprijs, prezzo consigliato"
    ),
    "cost": (
        "cost, cost price, unit cost, cost per item, standard cost, purchase price, purchase cost, buy price, "
        "buying price, supply price, supplier price, wholesale price, cout, prix d achat, prix achat, prix coutant, "
        "coste, costo, einkaufspreis, custo, kosten, precio costo, precio de costo, precio de coste, precio compra, "
        "precio de compra, preco de custo, preco de compra, prezzo di acquisto, prezzo d acquisto, inkoopprijs, "
        "costo unitario, preco custo, preco compra, ek, ek preis, harga beli, harga modal, harga pokok, "
        "trade price, trade, dealer price, dealer net, dealer cost, distributor price, reseller price, vendor price, "
        "supplier cost, vendor cost, net cost, your cost, wholesale, wholesale cost, cost each, cost per unit, "
        "prix fournisseur, prix revendeur, prix de gros, handlerpreis"
    ),
    "case_cost": (
        "case cost, case price, cost per case, price per case, carton price, box price, prix du colis, prix colis, "
        "prix du carton, prix de la caisse, precio caja, precio por caja"
    ),
    "case_size": (
        "case size, units per case, case pack, case qty, case quantity, qty per case, quantity per case, per case, "
        "units per box, qty per box, units per carton, qty per carton, carton qty, units per pack, pack qty, "
        "colisage, pcb, unites par colis, unites par caisse, unidades por caja, vpe"
    ),
    "cases": (
        "cases received, cases shipped, cases delivered, cartons received, boxes received, colis recus, colis livres"
    ),
    "supplier_sku": (
        "supplier sku, vendor sku, supplier product code, vendor product code, supplier item code, vendor item number, "
        "supplier part number, vendor part number, supplier reference, reference fournisseur, ref fournisseur"
    ),
    "sale_price": (
        "sale price, special price, promo price, discounted price, discount price, offer price, prix promo, "
        "tarif promo, prix solde, precio rebajado, preco promocional, angebotspreis, prezzo in offerta, "
        "precio oferta, precio de oferta, aanbiedingsprijs, harga promo"
    ),
    "on_sale": "on sale, en promo, en oferta, em promocao, in offerta, im angebot",
    "surcharge": "",
    "sale_from": (
        "sale from, sale start, date sale price starts, special price from, special price from date, "
        "special from date, debut promo, date de debut de promo, data de preco promocional comeca em, "
        "dia en que empieza el precio rebajado"
    ),
    "sale_until": (
        "sale until, sale end, date sale price ends, special price to, special price to date, special to date, "
        "fin promo, date de fin de promo, data de preco promocional termina em, "
        "dia en que termina el precio rebajado"
    ),
    "supplier": (
        "supplier, supplier name, vendor, vendor name, fournisseur, proveedor, lieferant, fornecedor, fornitore, "
        "leverancier, pemasok"
    ),
    "tax_class": "tax class, tax class name, tax category, tax category name, classe de taxe, classe de tva",
    "taxable": "taxable, imposable",
    "counted_at": "counted at, count date, date du comptage, date d inventaire",
    "location": (
        "location, warehouse, emplacement, entrepot, store, shop, outlet, branch, depot, location name, store name, "
        "warehouse name, location id, store id, warehouse id, location code, store code, warehouse code, magasin, "
        "boutique, succursale, tienda, sucursal, almacen, ubicacion, loja, filiale, lagerort"
    ),
    "new_count": "",
    "for_sale": "",
    "has_tax": "",
    "tracked": "tracked, track stock, track inventory, manage stock, suivi du stock",
    "by_weight": "sold by weight, sell by weight, vendu au poids",
    "unit": "unit, unit of measure, uom, unite, unite de vente",
    "price_per": "price per, prix pour",
    "open_price": "open price, prix libre",
    "active": "active, is active, enabled, actif, status, statut, activo, ativo, attivo, aktiv, actief, aktif",
    "archived": "archived, discontinued, inactive, deleted, archive",
    "handle": "handle",
    "parent": "parent, parent sku, superior, produto ascendente, ascendente, ubergeordnetes produkt, genitore",
    "option": "variant, variation, variation name, variante, declinaison, size, taille, colour, color, couleur",
    "option_name": "",
    "pack": "pack, pack size, packaging, format, conditionnement, presentacion, formato, embalagem",
    "goods_type": "",
    "order": (
        "invoice no, invoice number, invoice id, invoice, order number, order no, order id, receipt number, "
        "receipt no, transaction id, numero de facture, no facture, facture, ticket"
    ),
    "sold_at": "sold at, invoice date, order date, sale date, transaction date, date de vente, date",
    **dict.fromkeys(("sold_time", "time_zone", "sale_status", "cancelled_at"), ""),
    **dict.fromkeys(("row_total", "row_discount", "row_tax", "order_subtotal", "order_discount"), ""),
    **dict.fromkeys(("order_shipping", "order_tax", "order_total", "order_refund"), ""),
    "card_code": "gift card number, gift card code",
    **dict.fromkeys(("opening_balance", "card_status", "expires_at", "company", "points", "debt"), ""),
    "tax_exempt": "tax exempt, is tax exempt, vat exempt, exempt, tax free, exonere, exonere de tva",
    "tax_exemption": "tax exemption, exemption de taxe",
    "exempt_from": "exempt from, exempte de",
    "family": "family",
    "options": "options",
    "scale_code": "scale code, code balance",
    **dict.fromkeys((*PURCHASING_FIELDS, "pack_of", "pack_units"), ""),
}
"""By field: the names of its column, without accents and signs. An earlier name wins over a later one."""

PRICES = ("price", "unit_price", "advised_price")
"""The fields that can be the selling price, the most likely first."""

_KNOWN = {
    name.replace(" ", ""): (field, rank)
    for field, names in NAMES.items()
    for rank, name in enumerate(names.split(", "))
    if name
}
_LESS_LIKELY = 100

_WORDS = re.compile(r"[^\W_]+")
_CAMEL_CASE = re.compile(r"(?<=[a-z])(?=[A-Z])")
_REMARK = re.compile(r"\([^)]*\)|\[[^]]*\]")
_SUBJECT = re.compile(
    r"^(products?|prod|item|variant|article|default|producto|produto|artikel|produkt) "
    r"| (du |des |del? |do )?(produit|article|producto|produto|articulo|prodotto|articolo|produk|barang)s?$"
)
_TAX = "(tax|taxes|vat|gst|tva|iva|mwst|btw)"
_WITH_TAX = re.compile(
    rf"\b(ttc|brutto|(inc|in[ck]l|including|with|avec|co[nm]) {_TAX}|{_TAX} (incl|included|inclus[ae]s?))\b"
)
_WITHOUT_TAX = re.compile(
    rf"\b(ht|netto|(ex|ex[ck]l|excluding|without|before|hors|avant|sin|sem|senza|ohne) {_TAX}|{_TAX} (excl|excluded))\b"
)
_CURRENCY = re.compile(
    r"\b(?:(?:in|en) )?(cad|euros?|eur|usd|gbp|chf|aud|nzd|jpy|cny|inr|mxn|brl|sek|nok|dkk|pln|zar|xof)\b"
)
_CURRENCY_SIGN = re.compile(r"US\$|\$ ?US\b|[$€£¥₹]|(?<=\()(?!TTC|RRP|MRP|NET|NEW|OLD)[A-Z]{3}(?=\))")
_RATE = re.compile(r"\((\d{1,3}(?:[.,]\d{1,6})?) ?%\)$")
_CENTS = re.compile(r"\b((in|en) )?(cents?|centimes|pence)\b")
_COST = re.compile(
    r"\b(cost[eo]?|purchase|buy|buying|wholesale|supplier|achat|cout|coutant|fournisseur|compra|custo|acquisto"
    r"|trade|dealer|reseller|revendeur|mayor|mayoreo|mayorista|atacado|proveedor|beli|modal|grosir)\b"
)
_PRICE = re.compile(r"\b(prices?|prix|tarif|precio|preis|prezzo|preco|prijs|harga)\b")
_OTHER_PRICE = re.compile(
    r"\b(old|former|previous|was|compare|ancien|total|shipping|min|max|kg|kilo|litre|lb|id|type|date|currency"
    r"|anterior|antigo)\b"
)


@dataclass(frozen=True)
class Header:
    """What the name of a column says. `field` is empty for an unknown name; the lowest `rank` of a field wins."""

    field: str
    rank: int
    includes_tax: bool | None
    currency: str | None
    is_cents: bool
    may_be_price: bool


@lru_cache(maxsize=4096)
def fold_name(text: str) -> str:
    """Return the words of a name without accents, capitals and signs."""
    return " ".join(_WORDS.findall(fold(text)))


def words_of(header: str) -> str:
    """Return the folded words of a header, also of one such as `unitPrice`."""
    return fold_name(_CAMEL_CASE.sub(" ", mend(header)))


@lru_cache(maxsize=4096)
def read_header(text: str) -> Header:
    """Return what the name of a column says. Tax, currency and cents count the same inside and outside brackets."""
    spaced = _CAMEL_CASE.sub(" ", mend(text))
    words = words_of(text)
    field, rank = _look_up(words)
    if not field and "?" not in text:
        field, rank = _look_up(fold_name(_REMARK.sub(" ", spaced)))
        if field in PRICES and _COST.search(words):
            field = "cost"
        elif field in PRICES and _OTHER_PRICE.search(words):
            field = ""
    if not field and words.endswith((" unit cost", " cost price")) and not _OTHER_PRICE.search(words):
        field, rank = "cost", 2 * _LESS_LIKELY
    if field == "on_hand" and "?" in text:  # yes or no is no count
        field = ""
    with_tax, without_tax = bool(_WITH_TAX.search(words)), bool(_WITHOUT_TAX.search(words))
    code, sign = _CURRENCY.search(words), _CURRENCY_SIGN.search(text)
    return Header(
        field,
        rank,
        includes_tax=None if with_tax == without_tax else with_tax,
        currency=code[1].upper() if code else sign[0].replace(" ", "") if sign else None,
        is_cents=bool(_CENTS.search(words)),
        may_be_price=not field
        and bool(_PRICE.search(words))
        and not (_COST.search(words) or _OTHER_PRICE.search(words)),
    )


def names_other_amount(header: str) -> bool:
    """Tell whether a name says that its amount is neither the price nor the cost, as `Old price` and `Total` do."""
    return bool(_OTHER_PRICE.search(words_of(header)))


def rate_in(header: str) -> Decimal | None:
    """Return the percent in the name of a column such as `Tax - GST (5%)`."""
    found = _RATE.search(fold(header))
    return Decimal(found[1].replace(",", ".")) if found else None


def _look_up(words: str) -> tuple[str, int]:
    for remark in (_WITH_TAX, _WITHOUT_TAX, _CURRENCY, _CENTS):
        words = remark.sub("", words)
    if known := _KNOWN.get(words.replace(" ", "")):
        return known
    field, rank = _KNOWN.get(_SUBJECT.sub("", words).replace(" ", ""), ("", 0))
    return field, rank + _LESS_LIKELY


def letter_of(column: int) -> str:
    """Return the letters of a column, counted from 0, as spreadsheet programs show them."""
    letters = ""
    number = column + 1
    while number:
        number, rest = divmod(number - 1, 26)
        letters = chr(ord("A") + rest) + letters
    return letters
