// Command apicheck records the API of a module, and compares a module with such a recording:
//
//	apicheck record DIRECTORY
//	apicheck compare DIRECTORY RECORDING
//
// compare prints apidiff's message for each incompatible change.
//
// apidiff follows an alias only within one package, so apicheck presents each version to it as a
// single package. A type is then compared by its fields and methods, wherever it has moved.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
)

func main() {
	log.SetFlags(0)
	var err error
	switch {
	case len(os.Args) == 3 && os.Args[1] == "record":
		err = record(os.Args[2])
	case len(os.Args) == 4 && os.Args[1] == "compare":
		err = compare(os.Args[2], os.Args[3])
	default:
		err = errors.New("usage: apicheck record DIRECTORY, or apicheck compare DIRECTORY RECORDING")
	}
	if err != nil {
		log.Fatal(err)
	}
}

// record prints a recording, after checking that apidiff cannot tell it from the source.
func record(dir string) error {
	source, _, err := loadSource(dir, nil)
	if err != nil {
		return err
	}
	text := writeRecording(source)
	_, dependencies, err := loadSource(dir, dependenciesOf(text))
	if err != nil {
		return err
	}
	recorded, err := readRecording(text, dependencies)
	if err != nil {
		return fmt.Errorf("read back the recording of %s: %w", dir, err)
	}
	original, copied := source.merge(), recorded.merge()
	if lost := slices.Concat(changes(original, copied), changes(copied, original)); len(lost) > 0 {
		return fmt.Errorf("the recording differs from %s; extend write.go:\n%s", dir, strings.Join(lost, "\n"))
	}
	fmt.Print(text)
	return nil
}

func compare(dir, file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	source, dependencies, err := loadSource(dir, dependenciesOf(string(text)))
	if err != nil {
		return err
	}
	recorded, err := readRecording(string(text), dependencies)
	if err != nil {
		return fmt.Errorf("read %s: %w", file, err)
	}
	for _, change := range changes(recorded.merge(), source.merge()) {
		fmt.Println(change)
	}
	return nil
}
