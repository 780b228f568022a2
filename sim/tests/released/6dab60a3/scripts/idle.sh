#!/bin/sh
# A Raft that does nothing. A node fails at its second start, and the answer to `campaign` differs in each process.
follower='"role":"follower","term":0,"commit":0' started=
while read -r line; do
    case $line in
    *'"hello"'*) echo '{"protocol":1,"name":"idle"}' ;;
    *'"reset"'*) started= && echo '{}' ;;
    *'"campaign"'*) echo "{\"error\":\"process $$\"}" ;;
    *'"start"'*)
        node=${line#*\"node\":} && node="(${node%%,*})"
        case $started in
        *"$node"*) echo '{"error":"it has restarted"}' ;;
        *) started=$started$node && echo "{$follower}" ;;
        esac
        ;;
    *) echo "{$follower}" ;;
    esac
done
