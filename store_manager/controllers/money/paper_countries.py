"""The French names of countries, where they are not the English ones. Issued invoices of edition 3 depend on each."""

_ENTRIES = """
AD Andorre; AE Émirats arabes unis; AG Antigua-et-Barbuda; AL Albanie; AM Arménie; AQ Antarctique; AR Argentine;
AS Samoa américaines; AT Autriche; AU Australie; AX Îles Åland; AZ Azerbaïdjan; BA Bosnie-Herzégovine; BB Barbade;
BE Belgique; BG Bulgarie; BH Bahreïn; BJ Bénin; BL Saint-Barthélemy; BM Bermudes; BO Bolivie; BQ Pays-Bas caribéens;
BR Brésil; BT Bhoutan; BV Île Bouvet; BY Biélorussie; CC Îles Cocos; CD République démocratique du Congo;
CF République centrafricaine; CG République du Congo; CH Suisse; CK Îles Cook; CL Chili; CM Cameroun; CN Chine;
CO Colombie; CV Cap-Vert; CX Île Christmas; CY Chypre; CZ Tchéquie; DE Allemagne; DK Danemark; DM Dominique;
DO République dominicaine; DZ Algérie; EC Équateur; EE Estonie; EG Égypte; EH Sahara occidental; ER Érythrée;
ES Espagne; ET Éthiopie; FI Finlande; FJ Fidji; FK Îles Malouines; FM Micronésie; FO Îles Féroé; GB Royaume-Uni;
GD Grenade; GE Géorgie; GF Guyane; GG Guernesey; GL Groenland; GM Gambie; GN Guinée; GQ Guinée équatoriale; GR Grèce;
GS Géorgie du Sud-et-les îles Sandwich du Sud; GW Guinée-Bissau; HM Îles Heard-et-MacDonald; HR Croatie; HT Haïti;
HU Hongrie; ID Indonésie; IE Irlande; IL Israël; IM Île de Man; IN Inde;
IO Territoire britannique de l\N{RIGHT SINGLE QUOTATION MARK}océan Indien; IQ Irak; IS Islande; IT Italie; JM Jamaïque;
JO Jordanie; JP Japon; KG Kirghizistan; KH Cambodge; KM Comores; KN Saint-Christophe-et-Niévès; KP Corée du Nord;
KR Corée du Sud; KW Koweït; KY Îles Caïmans; LB Liban; LC Sainte-Lucie; LT Lituanie; LV Lettonie; LY Libye; MA Maroc;
MD Moldavie; ME Monténégro; MF Saint-Martin; MH Îles Marshall; MK Macédoine du Nord; MM Myanmar (Birmanie);
MN Mongolie; MO Macao; MP Îles Mariannes du Nord; MR Mauritanie; MT Malte; MU Maurice; MX Mexique; MY Malaisie;
NA Namibie; NC Nouvelle-Calédonie; NF Île Norfolk; NL Pays-Bas; NO Norvège; NP Népal; NZ Nouvelle-Zélande; PE Pérou;
PF Polynésie française; PG Papouasie-Nouvelle-Guinée; PL Pologne; PM Saint-Pierre-et-Miquelon; PR Porto Rico;
PW Palaos; RE La Réunion; RO Roumanie; RS Serbie; RU Russie; SA Arabie saoudite; SB Îles Salomon; SD Soudan; SE Suède;
SG Singapour; SH Sainte-Hélène; SI Slovénie; SJ Svalbard et Jan Mayen; SK Slovaquie; SM Saint-Marin; SN Sénégal;
SO Somalie; SS Soudan du Sud; ST Sao Tomé-et-Principe; SV Salvador; SX Saint-Martin (partie néerlandaise); SY Syrie;
SZ Eswatini; TC Îles Turques-et-Caïques; TD Tchad; TF Terres australes françaises; TH Thaïlande; TJ Tadjikistan;
TL Timor oriental; TM Turkménistan; TN Tunisie; TR Turquie; TT Trinité-et-Tobago; TW Taïwan; TZ Tanzanie; UG Ouganda;
UM Îles mineures éloignées des États-Unis; US États-Unis; UZ Ouzbékistan; VA Vatican;
VC Saint-Vincent-et-les-Grenadines; VG Îles Vierges britanniques; VI Îles Vierges des États-Unis; VN Viêt Nam;
WF Wallis-et-Futuna; WS Samoa; YE Yémen; ZA Afrique du Sud; ZM Zambie
"""
FRENCH_COUNTRIES = dict(entry.strip().split(" ", 1) for entry in _ENTRIES.split(";"))


def translate_address(lines: str, country: str | None, home: str | None) -> str:
    """Return what `addresses.write` gave for a `country` and a `home`, with the country in French."""
    if country == home or country not in FRENCH_COUNTRIES:
        return lines
    return "\n".join([*lines.split("\n")[:-1], FRENCH_COUNTRIES[country]])
