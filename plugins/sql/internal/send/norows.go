package send

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

var errNoRows = contentError{errors.New("the statement matched no row, so nothing was written; correct the message or the table and resume the message, or set if_no_rows: ignore if that is expected")}

// explainRepeat adds that a guarded statement matches no row the second time, if this may be a repeat.
func (s *sink) explainRepeat(m *sdk.Message, err error) error {
	mayRepeat := s.ids == nil && (m.Attempted || m.Redelivered)
	if mayRepeat && errors.Is(err, errNoRows) {
		return fmt.Errorf("%w; an earlier attempt may have changed the row, so check it first", err)
	}
	return err
}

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

// onlyUpdates reports whether a statement exists to update the rows that a message selects. An upsert, a
// DELETE or a statement without parameters has done its job even if it matches no row.
func onlyUpdates(s *database.Statement) bool {
	words := outerWords(s)
	if !slices.Contains(words, "UPDATE") || !countable(words) || len(s.Names) == 0 {
		return false
	}
	for i, word := range s.Words {
		isFunction := i+1 < len(s.Words) && s.Words[i+1] == "(" && !slices.Contains(words, "MERGE")
		if (word == "INSERT" || word == "REPLACE" || word == "DELETE") && !isFunction {
			return false
		}
	}
	return true
}

// insertsFromMatch reports whether a statement is an INSERT ... SELECT ... FROM ... WHERE that needs the rows
// that a message selects. Any word that can serve to skip existing rows makes an empty result normal.
func insertsFromMatch(s *database.Statement) bool {
	words := outerWords(s)
	lacks := func(word string) bool { return !slices.Contains(words, word) }
	if slices.ContainsFunc([]string{"INSERT", "SELECT", "FROM", "WHERE"}, lacks) || !countable(words) || len(s.Names) == 0 {
		return false
	}
	text := " " + strings.Join(s.Words, " ") + " "
	has := func(phrase string) bool { return strings.Contains(text, " "+phrase+" ") }
	isAntiJoin := has("JOIN") && has("IS NULL")
	return !isAntiJoin && !slices.ContainsFunc([]string{"NOT EXISTS", "NOT IN", "EXCEPT", "COUNT", "ON CONFLICT", "ON DUPLICATE", "IGNORE"}, has)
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

// needsRows reports whether the statement must match a row. A T-SQL batch has no single count, so it is
// refused under if_no_rows: fail.
func (s *sink) needsRows(ctx context.Context) (bool, error) {
	if !s.plan.needsRows || s.db.Connection.Driver != database.SQLServer {
		return s.plan.needsRows, nil
	}
	isBatch, err := s.db.IsBatch(ctx, s.plan.statement)
	if err == nil && isBatch && s.plan.ifNoRows == "fail" {
		return false, errBatch
	}
	return !isBatch, err
}

// changeRows runs the statement once, and fails unless it matches a row.
func (s *sink) changeRows(ctx context.Context, tx *sql.Tx, query string, args []any, results *resultSets) (sets []database.Set, err error) {
	var count int64
	switch {
	case s.plan.returning: // drivers report either rows or a count
		if sets, err = s.db.Read(ctx, tx, query, args, maxResultBytes); len(sets) > 0 {
			count = int64(len(sets[0].Rows))
		}
	case s.db.Connection.Driver == database.SQLite:
		count, err = s.countInSQLite(ctx, tx, query, args)
	default:
		count, sets, err = s.db.Count(ctx, tx, query, args, maxResultBytes)
	}
	if err == nil && count == 0 {
		err = errNoRows
	}
	results.count(count)
	return sets, err
}

// countInSQLite also counts the rows that a view's INSTEAD OF trigger changes, which SQLite does not report.
func (s *sink) countInSQLite(ctx context.Context, tx *sql.Tx, query string, args []any) (int64, error) {
	var before int64
	if err := tx.QueryRowContext(ctx, "SELECT total_changes()").Scan(&before); err != nil {
		return 0, err
	}
	count, _, err := s.db.Count(ctx, tx, query, args, maxResultBytes)
	if err == nil && count == 0 {
		err = tx.QueryRowContext(ctx, "SELECT total_changes() - ?", before).Scan(&count)
	}
	return count, err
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
