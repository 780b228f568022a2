#!/bin/sh
# Prints each variable for printed.sh, after the kind of the command.
env | sed "s|$PWD|FOLDER|g; s|.*|<<$1${ID:+ at $ID} has &>>|" >&2
