// The library of ticker.c. It crashes for a negative number.
int doubled(int number) {
    int *volatile place = number < 0 ? 0 : &number;
    return 2 * *place;
}
