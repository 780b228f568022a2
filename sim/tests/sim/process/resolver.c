// Asks DNS itself for the records of a name, and lets the C library read the reply. Arguments: the name, and the type as a number.
#include <arpa/inet.h>
#include <netdb.h>
#include <resolv.h>
#include <stdio.h>
#include <stdlib.h>

int main(int count, char **arguments) {
    unsigned char reply[512];
    int length = res_query(arguments[1], ns_c_in, atoi(arguments[2]), reply, sizeof reply);
    if (length < 0) {
        puts(h_errno == HOST_NOT_FOUND ? "unknown" : h_errno == NO_DATA ? "none" : "error");
        return 0;
    }
    ns_msg message;
    ns_rr record;
    if (ns_initparse(reply, length, &message) != 0) return 1;
    for (int position = 0; ns_parserr(&message, ns_s_an, position, &record) == 0; position++) {
        char text[256];
        if (ns_rr_type(record) == ns_t_a) inet_ntop(AF_INET, ns_rr_rdata(record), text, sizeof text);
        else dn_expand(reply, reply + length, ns_rr_rdata(record), text, sizeof text);
        puts(text);
    }
}
