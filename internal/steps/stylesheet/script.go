package stylesheet

import (
	"regexp"
	"slices"
	"strings"
)

// The languages of scripts. Mono compiles only CSharp; the .NET Framework compiles all three.
const (
	CSharp      = "C#"
	VisualBasic = "VB.NET"
	JScript     = "JScript"
)

var languages = map[string]string{
	"c#": CSharp, "cs": CSharp, "csharp": CSharp,
	"vb": VisualBasic, "vbs": VisualBasic, "visualbasic": VisualBasic, "vbscript": VisualBasic,
	"": JScript, "js": JScript, "jscript": JScript, "javascript": JScript,
}

// OnlyCSharp reports whether all scripts, if any, are in C#. Other languages need a Windows node.
func (i Info) OnlyCSharp() bool {
	return !slices.ContainsFunc(i.Languages, func(l string) bool { return l != CSharp })
}

var (
	stringOrComment = regexp.MustCompile(`@"(?:[^"]|"")*"|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\]|\\.)'|//.*|(?s:/\*.*?\*/)`)
	readsClock      = regexp.MustCompile(`(?i)\bDate(Time(Offset)?)?\s*\.\s*(Now|UtcNow|Today)\b|\bNewGuid\b|\bnew\s+(System\.)?Random\b|\bnew\s+Date\s*\(\s*\)|\bTickCount\b`)
	// convertsValue matches calls that use the current culture unless an argument names another.
	convertsValue = regexp.MustCompile(`(?i)\b(?:(?:Date(?:Time(?:Offset)?)?|Double|Decimal|Single|float)\s*\.\s*(?:Try)?Parse(?:Exact)?|` +
		`Convert\s*\.\s*To(?:DateTime|Double|Decimal|Single)|To(?:Short|Long)(?:Date|Time)String|CDate|CDbl|CDec|(?:Now|Today)\.ToString\s*\(\s*\))\s*[(;]|` +
		`\bToString\s*\(\s*"(?:[cefgnp]\d*|[dmty]|[^"]*(?:/|MMM|ddd|tt|[0#][.,][0#])[^"]*)"|\bFormat\s*\(\s*"[^"]*\{\d+:(?:[cefgnp]\d*\}|[^}]*(?:/|MMM|[0#][.,][0#]))`)
	namesCulture = regexp.MustCompile(`(?i)Invariant|Culture|FormatInfo|provider`)
	// A fraction or date in a variable is formatted in the current culture too.
	localizedVariable = regexp.MustCompile(`\b(?:[Dd]ouble|[Dd]ecimal|float|DateTime)\s+(\w+)\s*[=;,)]`)
	plainToString     = regexp.MustCompile(`\b(\w+)\)?\.ToString\(\s*\)|\bConvert\.ToString\(\s*(\w+)\s*\)`)
)

func (i *Info) classifyScript(language, code string) {
	if known, ok := languages[strings.ToLower(language)]; ok {
		language = known
	}
	if i.Scripted = true; !slices.Contains(i.Languages, language) {
		i.Languages = append(i.Languages, language)
	}
	code = stringOrComment.ReplaceAllStringFunc(code, func(s string) string {
		if s[0] == '/' {
			return " "
		}
		return s
	})
	i.ReadsClock = i.ReadsClock || readsClock.MatchString(code)
	i.DependsOnCulture = i.DependsOnCulture || dependsOnCulture(code)
}

func dependsOnCulture(code string) bool {
	for _, at := range convertsValue.FindAllStringIndex(code, -1) {
		if !namesCulture.MatchString(firstCall(code[at[0]:])) {
			return true
		}
	}
	localized := map[string]bool{}
	for _, found := range localizedVariable.FindAllStringSubmatch(code, -1) {
		localized[found[1]] = true
	}
	return strings.Contains(code, "CurrentCulture") ||
		slices.ContainsFunc(plainToString.FindAllStringSubmatch(code, -1), func(found []string) bool { return localized[found[1]+found[2]] })
}

// firstCall returns code up to the parenthesis that closes its first call.
func firstCall(code string) string {
	code = code[:min(len(code), 1000)]
	depth := 0
	for i, c := range code {
		switch c {
		case '(':
			depth++
		case ')':
			if depth--; depth == 0 {
				return code[:i]
			}
		}
	}
	return code
}
