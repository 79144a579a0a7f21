package flowtest

import (
	"encoding/xml"
	"fmt"
	"strings"
)

type junitSuite struct {
	Name     string      `xml:"name,attr"`
	Tests    int         `xml:"tests,attr"`
	Failures int         `xml:"failures,attr"`
	Errors   int         `xml:"errors,attr"`
	Cases    []junitCase `xml:"testcase"`
}

type junitCase struct {
	Name    string        `xml:"name,attr"`
	Class   string        `xml:"classname,attr"`
	Time    string        `xml:"time,attr"`
	Failure *junitProblem `xml:"failure"`
	Error   *junitProblem `xml:"error"`
}

type junitProblem struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// JUnit returns the results as a JUnit XML report.
func JUnit(application string, results []Result) ([]byte, error) {
	suite := junitSuite{Name: application, Tests: len(results)}
	for _, r := range results {
		c := junitCase{Name: r.Name, Class: application, Time: fmt.Sprintf("%.3f", r.Seconds)}
		problem := &junitProblem{Text: strings.Join(r.Problems, "\n")}
		problem.Message, _, _ = strings.Cut(problem.Text, "\n")
		switch r.State {
		case Failed:
			c.Failure = problem
			suite.Failures++
		case Broken:
			c.Error = problem
			suite.Errors++
		}
		suite.Cases = append(suite.Cases, c)
	}
	data, err := xml.MarshalIndent(struct {
		XMLName xml.Name   `xml:"testsuites"`
		Suite   junitSuite `xml:"testsuite"`
	}{Suite: suite}, "", "  ")
	return fmt.Appendf(nil, "%s%s\n", xml.Header, data), err
}
