package database

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// batchKeywords can start a batch. SQL Server takes another first word for a procedure's name.
var batchKeywords = strings.Fields(`( ; ALTER BEGIN BULK COMMIT CREATE DECLARE DELETE DROP EXEC EXECUTE IF INSERT MERGE PRINT
	RAISERROR RECEIVE SAVE SELECT SEND SET THROW TRUNCATE UPDATE USE WAITFOR WHILE WITH`)

// checkReturnStatus makes a T-SQL batch fail if a procedure returns a nonzero status, which the
// server does not treat as an error. Statements need no terminator, so each call stores its status
// in a variable of its own, and the checks come last.
func checkReturnStatus(syn syntax, batch string) (string, error) {
	tokens := syn.tokens(batch)
	if len(tokens) == 0 || !slices.Contains(batchKeywords, tokens[0].Text) {
		return "", errors.New("does not start with a T-SQL keyword; write EXEC before a procedure's name, so that its return status can be checked")
	}
	var declarations, body, checks strings.Builder
	calls, copied := 0, 0
	for i := range tokens {
		if !discardsStatus(tokens[i:]) {
			continue
		}
		calls++
		variable := fmt.Sprintf("@fairlead_status%d", calls)
		fmt.Fprintf(&declarations, "DECLARE %s int; ", variable)
		fmt.Fprintf(&body, "%s %s =", batch[copied:tokens[i].End], variable)
		fmt.Fprintf(&checks, "\n;IF %s <> 0 RAISERROR('the procedure returned status %%d', 16, 1, %[1]s)", variable)
		copied = tokens[i].End
	}
	for _, jump := range []string{"WHILE", "GOTO", "RETURN"} {
		if calls > 0 && hasToken(tokens, jump) {
			return "", fmt.Errorf("combines EXEC with %s, so the return status cannot be checked; move the batch into a procedure, or check the status yourself with EXEC @status = NAME", jump)
		}
	}
	return declarations.String() + body.String() + batch[copied:] + checks.String(), nil
}

// discardsStatus reports whether tokens start with a procedure call that ignores its return status.
func discardsStatus(tokens []outline.Token) bool {
	if tokens[0].Text != "EXEC" && tokens[0].Text != "EXECUTE" {
		return false
	}
	if len(tokens) > 1 && (tokens[1].Text == "(" || tokens[1].Text == "AS") { // dynamic SQL, or a change of user
		return false
	}
	return len(tokens) < 3 || !strings.HasPrefix(tokens[1].Text, "@") || tokens[2].Text != "="
}
