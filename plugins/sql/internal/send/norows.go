package send

import (
	"context"
	"database/sql"
	"errors"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
)

var errNoRows = contentError{errors.New("the statement matched no row, and if_no_rows is fail; correct the message or the table, and resume the message")}

// outerWords returns the words of a statement that are not in parentheses.
func outerWords(s *database.Statement) (words []string) {
	depth := 0
	for _, word := range s.Words {
		switch {
		case word == "(":
			depth++
		case word == ")":
			depth--
		case depth == 0:
			words = append(words, word)
		}
	}
	return words
}

// countable reports whether the server counts the rows that a statement with these words changes.
func countable(words []string) bool {
	changes := func(word string) bool {
		return slices.Contains([]string{"INSERT", "REPLACE", "UPDATE", "DELETE", "MERGE"}, word)
	}
	first := slices.IndexFunc(words, changes)
	return (first == 0 || first > 0 && words[0] == "WITH" && !slices.Contains(words[:first], "SELECT")) &&
		!slices.Contains(words, ";") && !slices.Contains(words, "EXEC") && !slices.Contains(words, "EXECUTE")
}

// looksLikeBatch finds the obvious second statements in T-SQL, for validation without a server.
func looksLikeBatch(words []string) bool {
	changes := 0
	for i, word := range words {
		isMergeAction := i > 0 && words[i-1] == "THEN"
		if !isMergeAction && (word == "INSERT" || word == "UPDATE" || word == "DELETE") {
			changes++
		}
	}
	return changes > 1 || slices.Contains(words, "IF")
}

var errBatch = errors.New("the SQL has several statements, but if_no_rows checks only one; remove if_no_rows, and add IF @@ROWCOUNT = 0 THROW after the statement that must match")

// checkSingleStatement refuses a T-SQL batch under if_no_rows: fail.
func (s *sink) checkSingleStatement(ctx context.Context) error {
	if !s.plan.needsRows || s.db.Connection.Driver != database.SQLServer {
		return nil
	}
	isBatch, err := s.db.IsBatch(ctx, s.plan.statement)
	if err == nil && isBatch {
		return errBatch
	}
	return err
}

// changeRows runs the statement once, and fails unless it matches a row.
func (s *sink) changeRows(ctx context.Context, tx *sql.Tx, query string, args []any, results *resultSets) (sets []database.Set, err error) {
	var count int64
	if s.plan.returning { // drivers report either rows or a count
		if sets, err = s.db.Read(ctx, tx, query, args, maxResultBytes); len(sets) > 0 {
			count = int64(len(sets[0].Rows))
		}
	} else {
		count, sets, err = s.db.Count(ctx, tx, query, args, maxResultBytes)
	}
	if err == nil && count == 0 {
		err = errNoRows
	}
	results.count(count)
	return sets, err
}

// isQuery reports whether a statement with these words is one SELECT that returns its rows.
func isQuery(words []string) bool {
	first := slices.Index(words, "SELECT")
	selects := first == 0 || first > 0 && words[0] == "WITH"
	doesMore := slices.Contains(words, ";") || slices.Contains(words, "INTO")
	return selects && !doesMore && !countable(words)
}

// onlyReads reports whether a statement is a query without effects. Parentheses may call a function
// that writes, and SQL Server needs no semicolon before a second statement.
func onlyReads(s *database.Statement) bool {
	mayWrite := func(word string) bool {
		return slices.Contains([]string{"(", "INSERT", "UPDATE", "DELETE", "MERGE", "EXEC", "EXECUTE"}, word)
	}
	return isQuery(s.Words) && !slices.ContainsFunc(s.Words, mayWrite)
}

var errEmptyLookup = contentError{errors.New("the lookup found no row; add the row and resume the message, or set if_no_rows: ignore")}

// lookUp runs the statement once, and fails if it has results without any row. That rolls back the
// stored response, so a resumed message runs the statement again.
func (s *sink) lookUp(ctx context.Context, tx *sql.Tx, query string, args []any) ([]database.Set, error) {
	sets, err := s.db.Read(ctx, tx, query, args, maxResultBytes)
	if err != nil {
		return nil, err
	}
	hasResult := slices.ContainsFunc(sets, func(set database.Set) bool { return len(set.Columns) > 0 })
	hasRows := slices.ContainsFunc(sets, func(set database.Set) bool { return len(set.Rows) > 0 })
	if hasResult && !hasRows {
		return nil, errEmptyLookup
	}
	return sets, nil
}
