# Failures that open issues cover. This list only shrinks: remove an entry with its fix.
#
# The suite names a failure FLOW/MISHAP/CHECK. An entry lists its flows under one of these keys:
#
#   always     Each of these flows must fail the checks.
#   some       The failure depends on timing, but at least one of these flows must have it.
#   sometimes  The failure depends on timing, and a run may not have it at all.
