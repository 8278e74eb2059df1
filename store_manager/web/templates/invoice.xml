{% macro day(value, prefix="udt") -%}
<{{ prefix }}:DateTimeString format="102">{{ value | string | replace("-", "") }}</{{ prefix }}:DateTimeString>
{%- endmacro -%}
{% macro party(one, is_seller) -%}
        {% if one.tax_number and not vat_number_of(one) %}<ram:ID>{{ one.tax_number }}</ram:ID>{% endif %}
        <ram:Name>{{ one.name }}</ram:Name>
        {%- if one.business_number or siren_of(one) %}
        <ram:SpecifiedLegalOrganization>
          <ram:ID{% if siren_of(one) %} schemeID="0002"{% endif %}>{{ siren_of(one) or one.business_number }}</ram:ID>
        </ram:SpecifiedLegalOrganization>
        {%- endif %}
        <ram:PostalTradeAddress>
          <ram:PostcodeCode>{{ one.postcode }}</ram:PostcodeCode>
          <ram:LineOne>{{ one.street }}</ram:LineOne>
          <ram:CityName>{{ one.city }}</ram:CityName>
          <ram:CountryID>{{ one.country }}</ram:CountryID>
          {%- if one.province %}<ram:CountrySubDivisionName>{{ one.province }}</ram:CountrySubDivisionName>{% endif %}
        </ram:PostalTradeAddress>
        {%- if siren_of(one) %}
        <ram:URIUniversalCommunication><ram:URIID schemeID="0225">{{ siren_of(one) }}</ram:URIID></ram:URIUniversalCommunication>
        {%- elif vat_number_of(one) and one.vat_number and one.vat_number[:2] in vat_schemes %}
        <ram:URIUniversalCommunication><ram:URIID schemeID="{{ vat_schemes[one.vat_number[:2]] }}">{{ one.vat_number }}</ram:URIID></ram:URIUniversalCommunication>
        {%- endif %}
        {%- if vat_number_of(one) %}
        <ram:SpecifiedTaxRegistration><ram:ID schemeID="VA">{{ vat_number_of(one) }}</ram:ID></ram:SpecifiedTaxRegistration>
        {%- elif is_seller and one.tax_number %}
        <ram:SpecifiedTaxRegistration><ram:ID schemeID="FC">{{ one.tax_number }}</ram:ID></ram:SpecifiedTaxRegistration>
        {%- elif is_seller and is_small_firm %}
        <ram:SpecifiedTaxRegistration><ram:ID schemeID="FC">{{ siren_of(one) or one.business_number }}</ram:ID></ram:SpecifiedTaxRegistration>
        {%- endif %}
{%- endmacro -%}
{% macro category(vat, reason_code=none) -%}
<ram:CategoryCode>{{ vat.category }}</ram:CategoryCode>
{%- if reason_code %}<ram:ExemptionReasonCode>{{ reason_code }}</ram:ExemptionReasonCode>{% endif %}
{%- if vat.category != "O" %}<ram:RateApplicablePercent>{{ exact(vat.percent) }}</ram:RateApplicablePercent>{% endif %}
{%- endmacro -%}
{% macro period(first, last) -%}
<ram:BillingSpecifiedPeriod><ram:StartDateTime>{{ day(first) }}</ram:StartDateTime><ram:EndDateTime>{{ day(last) }}</ram:EndDateTime></ram:BillingSpecifiedPeriod>
{%- endmacro -%}
{% macro note_on(sale, place) -%}
<ram:IncludedNote><ram:Content>
{{- texts.booked_INVOICE.format(day=sale.booked_on, number=sale.order_number) }}{{ " (%s)" % sale.order_reference if sale.order_reference -}}
{{- ". " ~ texts.delivered_to.format(place=place.name ~ ", " ~ place.printed.replace("\n", ", ")) if place and not invoice.destination -}}
</ram:Content></ram:IncludedNote>
{%- endmacro -%}
{% set net = invoice.lines | sum(attribute="net") -%}
<?xml version="1.0" encoding="UTF-8"?>
<rsm:CrossIndustryInvoice
    xmlns:rsm="urn:un:unece:uncefact:data:standard:CrossIndustryInvoice:100"
    xmlns:ram="urn:un:unece:uncefact:data:standard:ReusableAggregateBusinessInformationEntity:100"
    xmlns:qdt="urn:un:unece:uncefact:data:standard:QualifiedDataType:100"
    xmlns:udt="urn:un:unece:uncefact:data:standard:UnqualifiedDataType:100">
  <rsm:ExchangedDocumentContext>
    {%- if invoice.seller.country == "FR" %}
    <ram:BusinessProcessSpecifiedDocumentContextParameter><ram:ID>{{ process }}</ram:ID></ram:BusinessProcessSpecifiedDocumentContextParameter>
    {%- endif %}
    <ram:GuidelineSpecifiedDocumentContextParameter><ram:ID>urn:cen.eu:en16931:2017</ram:ID></ram:GuidelineSpecifiedDocumentContextParameter>
  </rsm:ExchangedDocumentContext>
  <rsm:ExchangedDocument>
    <ram:ID>{{ invoice.number }}</ram:ID>
    <ram:TypeCode>{{ 380 if invoice.kind == "INVOICE" else 381 }}</ram:TypeCode>
    <ram:IssueDateTime>{{ day(invoice.issued_on) }}</ram:IssueDateTime>
    {%- for subject, note in notes %}
    <ram:IncludedNote><ram:Content>{{ note }}</ram:Content>{% if subject %}<ram:SubjectCode>{{ subject }}</ram:SubjectCode>{% endif %}</ram:IncludedNote>
    {%- endfor %}
  </rsm:ExchangedDocument>
  <rsm:SupplyChainTradeTransaction>
    {%- for line in invoice.lines %}
    <ram:IncludedSupplyChainTradeLineItem>
      <ram:AssociatedDocumentLineDocument><ram:LineID>{{ loop.index }}</ram:LineID>{{ note_on(line.sale, line.destination) if line.sale }}</ram:AssociatedDocumentLineDocument>
      <ram:SpecifiedTradeProduct>
        {% if line.sku and not line.is_gift_card %}<ram:SellerAssignedID>{{ line.sku }}</ram:SellerAssignedID>{% endif %}
        <ram:Name>{{ texts.gift_card if line.is_gift_card else line.name }}</ram:Name>
      </ram:SpecifiedTradeProduct>
      <ram:SpecifiedLineTradeAgreement>
        <ram:NetPriceProductTradePrice>
          <ram:ChargeAmount>{{ exact(line.unit_price) }}</ram:ChargeAmount>
          <ram:BasisQuantity unitCode="{{ unit_codes[line.unit] }}">{{ line.price_per }}</ram:BasisQuantity>
        </ram:NetPriceProductTradePrice>
      </ram:SpecifiedLineTradeAgreement>
      <ram:SpecifiedLineTradeDelivery><ram:BilledQuantity unitCode="{{ unit_codes[line.unit] }}">{{ line.quantity }}</ram:BilledQuantity></ram:SpecifiedLineTradeDelivery>
      <ram:SpecifiedLineTradeSettlement>
        <ram:ApplicableTradeTax><ram:TypeCode>VAT</ram:TypeCode>{{ category(vat_of(line)) }}</ram:ApplicableTradeTax>
        {%- if line.sale and line.sale.delivered_on %}
        {{ period(line.sale.delivered_on, line.sale.delivered_on) }}
        {%- endif %}
        {%- if line.discount %}
        <ram:SpecifiedTradeAllowanceCharge>
          <ram:ChargeIndicator><udt:Indicator>false</udt:Indicator></ram:ChargeIndicator>
          <ram:ActualAmount>{{ money(line.discount) }}</ram:ActualAmount>
          <ram:Reason>{{ texts.discount }}</ram:Reason>
        </ram:SpecifiedTradeAllowanceCharge>
        {%- endif %}
        <ram:SpecifiedTradeSettlementLineMonetarySummation><ram:LineTotalAmount>{{ money(line.net) }}</ram:LineTotalAmount></ram:SpecifiedTradeSettlementLineMonetarySummation>
        {%- if line.sale %}{# 130 is the object that a line bills, and VN the number of the seller's order #}
        <ram:AdditionalReferencedDocument><ram:IssuerAssignedID>{{ line.sale.order_number }}</ram:IssuerAssignedID><ram:TypeCode>130</ram:TypeCode><ram:ReferenceTypeCode>VN</ram:ReferenceTypeCode></ram:AdditionalReferencedDocument>
        {%- endif %}
      </ram:SpecifiedLineTradeSettlement>
    </ram:IncludedSupplyChainTradeLineItem>
    {%- endfor %}
    <ram:ApplicableHeaderTradeAgreement>
      <ram:SellerTradeParty>
        {{ party(invoice.seller, true) }}
      </ram:SellerTradeParty>
      <ram:BuyerTradeParty>
        {{ party(invoice.buyer, false) }}
      </ram:BuyerTradeParty>
      {%- if not invoice.is_collective %}
      <ram:SellerOrderReferencedDocument><ram:IssuerAssignedID>{{ invoice.order_number }}</ram:IssuerAssignedID></ram:SellerOrderReferencedDocument>
      {%- endif %}
      {%- if invoice.buyer_order_number or invoice.order_reference %}
      <ram:BuyerOrderReferencedDocument><ram:IssuerAssignedID>{{ invoice.buyer_order_number or invoice.order_reference }}</ram:IssuerAssignedID></ram:BuyerOrderReferencedDocument>
      {%- endif %}
    </ram:ApplicableHeaderTradeAgreement>
    <ram:ApplicableHeaderTradeDelivery>
      {%- set place = invoice.destination %}
      {%- if place %}
      <ram:ShipToTradeParty>
        <ram:Name>{{ place.name }}</ram:Name>
        <ram:PostalTradeAddress>
          {%- if place.postcode %}<ram:PostcodeCode>{{ place.postcode }}</ram:PostcodeCode>{% endif %}
          <ram:LineOne>{{ place.street }}</ram:LineOne>
          <ram:CityName>{{ place.city }}</ram:CityName>
          <ram:CountryID>{{ place.country }}</ram:CountryID>
          {%- if place.province %}<ram:CountrySubDivisionName>{{ place.province }}</ram:CountrySubDivisionName>{% endif %}
        </ram:PostalTradeAddress>
      </ram:ShipToTradeParty>
      {%- elif invoice.exemption_kind == "INTRA_EU" %}
      <ram:ShipToTradeParty><ram:PostalTradeAddress><ram:CountryID>{{ invoice.destination_country }}</ram:CountryID></ram:PostalTradeAddress></ram:ShipToTradeParty>
      {%- endif %}
      {%- if (invoice.delivered_on and not invoice.is_collective) or not invoice.edition %}
      <ram:ActualDeliverySupplyChainEvent><ram:OccurrenceDateTime>{{ day(invoice.delivered_on or invoice.booked_on) }}</ram:OccurrenceDateTime></ram:ActualDeliverySupplyChainEvent>
      {%- endif %}
    </ram:ApplicableHeaderTradeDelivery>
    <ram:ApplicableHeaderTradeSettlement>
      <ram:InvoiceCurrencyCode>{{ invoice.currency }}</ram:InvoiceCurrencyCode>
      {%- if invoice.iban %}{# 30 asks for a transfer, and 1 for nothing #}
      <ram:SpecifiedTradeSettlementPaymentMeans>
        <ram:TypeCode>{{ 30 if invoice.on_account else 1 }}</ram:TypeCode>
        <ram:PayeePartyCreditorFinancialAccount><ram:IBANID>{{ invoice.iban | replace(" ", "") }}</ram:IBANID></ram:PayeePartyCreditorFinancialAccount>
      </ram:SpecifiedTradeSettlementPaymentMeans>
      {%- endif %}
      {%- for vat, one in sums.items() %}
      <ram:ApplicableTradeTax>
        <ram:CalculatedAmount>{{ money(one.amount) }}</ram:CalculatedAmount>
        <ram:TypeCode>VAT</ram:TypeCode>
        {%- if vat.category in reasons %}
        <ram:ExemptionReason>{{ reasons[vat.category] }}</ram:ExemptionReason>
        {%- endif %}
        <ram:BasisAmount>{{ money(one.base) }}</ram:BasisAmount>
        {{ category(vat, is_small_firm and "VATEX-FR-FRANCHISE") }}
      </ram:ApplicableTradeTax>
      {%- endfor %}
      {%- if invoice.is_collective %}
      {{ period(*invoice.period) }}
      {%- endif %}
      {%- if invoice.paid_on %}{# France asks for the day on which a paid invoice was paid #}
      <ram:SpecifiedTradePaymentTerms><ram:DueDateDateTime>{{ day(invoice.paid_on) }}</ram:DueDateDateTime></ram:SpecifiedTradePaymentTerms>
      {%- elif invoice.on_account %}{# and forbids any other due date before that of the invoice #}
      <ram:SpecifiedTradePaymentTerms>
        <ram:Description>{{ texts["cancels_by_" ~ invoice.kind].format(number=invoice.corrects, day=invoice.corrects_issued_on) if invoice.is_cancellation else texts["on_account_" ~ invoice.kind].format(day=invoice.due_on) }}</ram:Description>
        {% if invoice.due_on and not (invoice.edition and invoice.seller.country == "FR" and invoice.due_on < invoice.issued_on) %}<ram:DueDateDateTime>{{ day(invoice.due_on) }}</ram:DueDateDateTime>{% endif %}
      </ram:SpecifiedTradePaymentTerms>
      {%- endif %}
      <ram:SpecifiedTradeSettlementHeaderMonetarySummation>
        <ram:LineTotalAmount>{{ money(net) }}</ram:LineTotalAmount>
        <ram:TaxBasisTotalAmount>{{ money(net) }}</ram:TaxBasisTotalAmount>
        <ram:TaxTotalAmount currencyID="{{ invoice.currency }}">{{ money(invoice.total - net) }}</ram:TaxTotalAmount>
        {%- if invoice.difference %}
        <ram:RoundingAmount>{{ money(invoice.difference) }}</ram:RoundingAmount>
        {%- endif %}
        <ram:GrandTotalAmount>{{ money(invoice.total) }}</ram:GrandTotalAmount>
        <ram:TotalPrepaidAmount>{{ money(invoice.settled) }}</ram:TotalPrepaidAmount>
        <ram:DuePayableAmount>{{ money(invoice.on_account) }}</ram:DuePayableAmount>
      </ram:SpecifiedTradeSettlementHeaderMonetarySummation>
      {%- if invoice.corrects %}
      <ram:InvoiceReferencedDocument>
        <ram:IssuerAssignedID>{{ invoice.corrects }}</ram:IssuerAssignedID>
        <ram:FormattedIssueDateTime>{{ day(invoice.corrects_issued_on, "qdt") }}</ram:FormattedIssueDateTime>
      </ram:InvoiceReferencedDocument>
      {%- endif %}
    </ram:ApplicableHeaderTradeSettlement>
  </rsm:SupplyChainTradeTransaction>
</rsm:CrossIndustryInvoice>
