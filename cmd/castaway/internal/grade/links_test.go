package grade

import (
	"encoding/base64"
	"fmt"
	"html"
	"mime/quotedprintable"
	"net/url"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

func safeLink(link string) string {
	return "https://eur01.safelinks.protection.outlook.com/?url=" + url.QueryEscape(link) + "&data=05%7C02&reserved=0"
}

func proofpointV2Link(link string) string {
	encoded := strings.NewReplacer("-", "-2D", "_", "-5F", "%2F", "_", "%", "-").Replace(url.QueryEscape(link))
	return "https://urldefense.proofpoint.com/v2/url?u=" + encoded + "&d=DwMF&c=x-y&e="
}

func proofpointV3Link(link string) string {
	var moved []byte
	masked := strings.Map(func(r rune) rune {
		if strings.ContainsRune("#%+*", r) {
			moved = append(moved, byte(r))
			return '*'
		}
		return r
	}, link)
	masked = strings.ReplaceAll(masked, "**", "**A")
	return "https://urldefense.com/v3/__" + masked + "__;" + base64.RawURLEncoding.EncodeToString(moved) + "!!Ab!c-d$"
}

// breakLines breaks text every width characters.
func breakLines(text string, width int, prefix string) (broken string) {
	for line := range slices.Chunk([]byte(text), width) {
		broken += prefix + string(line) + "\n"
	}
	return broken
}

func quotedPrintable(text string) string {
	var encoded strings.Builder
	w := quotedprintable.NewWriter(&encoded)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return encoded.String()
}

// carriers returns the ways in which a link reaches the teacher, by file name.
func carriers(link string) map[string]string {
	bigEndian := "\xfe\xff"
	for _, unit := range utf16.Encode([]rune("Grüße " + link)) {
		bigEndian += string([]byte{byte(unit >> 8), byte(unit)})
	}
	const headers = "From: a@uni.example\r\nMIME-Version: 1.0\r\n"

	return map[string]string{
		"sentence.txt":    "Here it is (" + link + "). Thanks!",
		"signature.txt":   link + "\n________________________________\nFrom: Anna",
		"markdown.md":     "[" + link + "](" + link + ")",
		"outlook.txt":     link + "<" + safeLink(link) + ">",
		"anchor.html":     `<p><a href="` + html.EscapeString(link) + `">my link</a></p>`,
		"twice.html":      "<p>" + html.EscapeString(html.EscapeString(link)) + "</p>",
		"gmail.html":      "<div>" + html.EscapeString(link[:60]) + "<wbr>" + html.EscapeString(link[60:]) + "</div>",
		"textedit.rtf":    `{\rtf1\ansi\f0 ` + link + `}`,
		"shortcut.url":    "[InternetShortcut]\r\nURL=" + link + "\r\n",
		"safelinks.txt":   safeLink(link),
		"google.html":     html.EscapeString("https://www.google.com/url?q=" + url.QueryEscape(link) + "&sa=D&usg=AOv"),
		"hash.txt":        strings.Replace(link, "#", "%23", 1),
		"proofpoint2.txt": proofpointV2Link(link),
		"proofpoint3.txt": proofpointV3Link(link),
		"nested.txt":      safeLink(proofpointV3Link(link)),
		"nested2.txt":     proofpointV2Link(safeLink(link)),
		"broken.txt":      breakLines("My link is "+link+" and that's all.", 76, ""),
		"reply.txt":       breakLines(safeLink(link), 40, "> ") + "> Thanks",
		"utf16.txt":       bigEndian,
		"body.eml":        quotedPrintable("My link: " + link),
		"latin1.eml": headers + "Content-Type: text/plain; charset=iso-8859-1\r\n" +
			"Content-Transfer-Encoding: Quoted-Printable\r\n\r\n" + quotedPrintable("Gr\xfc\xdfe "+link),
		"attachment.eml": headers + "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\r\nAttached.\r\n" +
			"--b\r\nContent-Type: image/png\r\n\r\n\x89PNG\r\n" +
			"--b\r\nContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: base64\r\n\r\n" +
			breakLines(base64.StdEncoding.EncodeToString([]byte(link)), 76, "") + "\r\n--b--\r\n",
	}
}

// linkedHomework is an assignment with a right and a wrong link.
type linkedHomework struct{ task, right, wrong string }

func everyKindOfLink(t *testing.T) []linkedHomework {
	const logs = "https://example.org/castaway/playground/logs.html#homework=1&winners=1.2.4.5&safe="
	const rules = "https://example.org/lessons.html#rules&only=quorum%2Cacknowledge&acknowledge=lastNewIndex&quorum="
	return []linkedHomework{
		{"2", winningLink, losingLink},
		{"2", strings.Replace(winningLink, ".html#lessons/02-lost-write", "/02-lost-write.html#", 1), losingLink},
		{writeFile(t, "task.scenario", testTask), linkTo(t, testSolution), linkTo(t, testTask)},
		{"logs", logs + "1", logs + "5"},
		{"rules:quorum,acknowledge", rules + "%28votes+%3E+members+%2F+2%29", rules + "votes+%3E%3D+1"},
	}
}

func TestEveryLinkSurvivesEveryCarrier(t *testing.T) {
	for _, h := range everyKindOfLink(t) {
		for link, want := range map[string]string{h.right: allReached, h.wrong: notAllReached} {
			files := carriers(link)
			rows := mustGrade(t, h.task, writeFiles(t, files))
			if len(rows) != len(files) {
				t.Errorf("%d files give %q", len(files), rows)
			}
			for _, row := range rows {
				if row[2] != want {
					t.Errorf("%s: got %q, want %s", link, row, want)
				}
			}
		}
	}
}

func TestLinkCanBreakAnywhere(t *testing.T) {
	for _, h := range everyKindOfLink(t) {
		files := map[string]string{}
		for i := 1; i < len(h.right); i++ {
			files[fmt.Sprint("column", i)] = h.right[:i] + "\n" + h.right[i:] + "\nThanks"
		}
		for _, row := range mustGrade(t, h.task, writeFiles(t, files)) {
			if row[2] != allReached {
				t.Errorf("%q: %q", files[row[0]], row)
			}
		}
	}
}

func TestBestAnswerCounts(t *testing.T) {
	for _, h := range everyKindOfLink(t) {
		want := allReached
		if h.task == "logs" {
			want = needsReview
		}
		checkVerdicts(t, mustGrade(t, h.task, writeFiles(t, map[string]string{
			"a.txt": h.right + "\n> " + h.wrong,
			"b.txt": h.wrong + "\n" + h.right,
		})), "a "+want, "b "+want)
	}
}

func TestUnreadableAnswersNeedReview(t *testing.T) {
	for _, h := range everyKindOfLink(t) {
		checkVerdicts(t, mustGrade(t, h.task, writeFiles(t, map[string]string{
			"cut.txt":          h.right[:len(h.right)-4],
			"essay/essay.docx": "PK\x03\x04\x00",
			"essay/link.txt":   h.wrong,
			"gave-up.txt":      "I gave up.",
			"latin1.txt":       "Gr\xfc\xdfe " + h.right,
			"shortened.txt":    "https://short.example/3xYz",
			"spaced.txt":       h.right[:len(h.right)-4] + " " + h.right[len(h.right)-4:],
		})), "cut review", "essay review", "gave-up missing", "latin1 review", "shortened review", "spaced review")
	}
	checkVerdicts(t, mustGrade(t, "2", writeFile(t, "anna.txt", "My link: "+taskLink+".")), "anna no")
}

func TestWrappedAndNumberedRules(t *testing.T) {
	const (
		start = "rule up-to-date candidate.lastTerm > my.lastTerm"
		tie   = "(candidate.lastTerm == my.lastTerm and candidate.lastIndex >= my.lastIndex)"
	)
	for _, c := range []struct{ text, want string }{
		{start + "\n  or " + tie + "\n\nThanks,\nAnna", allReached},
		{start + " # newer\n  or " + tie + ".", allReached},
		{"> " + start + "\n> or " + tie, allReached},
		{"<p>" + start + "\nor " + tie + "</p>", allReached},
		{"<p>" + start + "</p><p>or</p><p>" + tie + "</p>", allReached},
		{start + " or\n" + strings.NewReplacer(" and", "\nand", " >=", "\n>=").Replace(tie), allReached},
		{"Answer #2: " + start + " or " + tie, allReached},
		{"## " + start + " or " + tie, allReached},
		{start + "\nor " + tie + " I think", needsReview},
		{start + " or " + tie + "\nor my.vote == none", needsReview},
		{start + "\nThanks,\nAnna", notAllReached},
		{start + "\nor true", notAllReached},
		{start + " # not " + start + " or " + tie, notAllReached},
	} {
		if rows := mustGrade(t, "rules:up-to-date", writeFile(t, "anna.txt", c.text)); rows[0][2] != c.want {
			t.Errorf("%q gives %q, want %s", c.text, rows[0], c.want)
		}
	}
}

func TestRuleStatements(t *testing.T) {
	const link = "lessons.html#rules&quorum="
	for text, want := range map[string]string{
		"  rule quorum votes > members / 2":                               allReached,
		"rule\tquorum\u00a0votes > members / 2 # half":                    allReached,
		"castaway 1\nrule quorum 'votes > members / 2'\nrun 1s":           allReached,
		"rule quorum votes > 0\n  rule quorum votes > members / 2":        allReached,
		"- Rule Quorum: votes > members / 2.":                             allReached,
		"<p>rule quorum votes &gt; members / 2</p>":                       allReached,
		"rule quorum votes + votes + votes + votes > members +\n members": allReached,
		"<" + link + "votes+>+members+/+2>":                               allReached,
		"rule quorum votes > 0\n# rule quorum votes > members / 2":        notAllReached,
		"quorum: 2*votes>members":                                         needsReview,
		"votes > members / 2":                                             needsReview,
		"I gave up.\n> Hand in your rules.":                               noAnswer,
		"rule quorum votes >":                                             notAllReached,
		"rule quorum “votes > members / 2”":                               needsReview,
		"I wrote rule quorum votes > members / 2 and it works":            needsReview,
		link + "votes+%3E+members+%2F+2\n1. Explanation":                  needsReview,
	} {
		if rows := mustGrade(t, "rules:quorum", writeFile(t, "anna.txt", text)); rows[0][2] != want {
			t.Errorf("%q: got %q, want %s", text, rows, want)
		}
	}
}

func TestUnknownLinkNextToAWrongAnswer(t *testing.T) {
	const short = "https://short.example/3xYz"
	checkVerdicts(t, mustGrade(t, "2", writeFiles(t, map[string]string{
		"a.txt":  short + "\n> Your task: " + taskLink,
		"b.txt":  losingLink + "\n" + short,
		"c.txt":  winningLink + "\n" + short,
		"d.txt":  losingLink + "\n\nAnna Li, https://uni.example/",
		"e.html": `<html xmlns:m="http://schemas.example/omml"><p>` + losingLink + "</p></html>",
	})), "a review", "b review", "c yes", "d no", "e no")
}
