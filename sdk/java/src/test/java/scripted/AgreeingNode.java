package scripted;

import java.util.List;
import seaworthy.Hello;
import seaworthy.Message;
import seaworthy.Node;
import seaworthy.Seaworthy;
import seaworthy.Start;

/** All nodes state the same fact, unless the argument is `each its own`. */
public final class AgreeingNode extends Node {
    public static void main(String[] arguments) {
        boolean differs = List.of(arguments).contains("each its own");
        Seaworthy.serve(new Hello("agreeing").clients(false), start -> new AgreeingNode(start, differs));
    }

    private AgreeingNode(Start start, boolean differs) {
        super(start);
        after(settings().heartbeatInterval(), () -> {
            fact("the winner", differs ? id() : 1);
            peers().forEach(peer -> send(peer, "Ping"));
        });
    }

    @Override
    protected void onMessage(int sender, Message message) {}
}
