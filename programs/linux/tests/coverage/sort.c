// Sorts the suffixes of a text with the library of that name, which zstd contains.
#include "divsufsort.h"
#include <stdio.h>

enum { LENGTH = 60000 };

int main(void) {
    static unsigned char text[LENGTH];
    static int suffixes[LENGTH];
    unsigned random = 1;
    for (int at = 0; at < LENGTH; at++) {
        random = random * 1103515245 + 12345;
        text[at] = 100 < at && at % 900 < 300 ? text[at - 100] : 'a' + (random >> 16) % 4;
    }
    int result = divsufsort(text, suffixes, LENGTH, 0);
    printf("%d\n", suffixes[0]);
    return result;
}
