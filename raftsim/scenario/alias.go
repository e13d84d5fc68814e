package scenario

// endpointAlias is the former name of the client setting `endpoint`.
const endpointAlias = "entry"

// aliases maps the keywords of earlier versions to the current ones. The parser accepts an alias wherever its keyword
// is valid, and Scenario.Format writes the keyword. Never remove one: existing files and links contain them.
var aliases = map[string]string{
	endpointAlias: "endpoint",
}
