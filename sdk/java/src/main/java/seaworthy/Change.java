package seaworthy;

import com.google.gson.annotations.SerializedName;

/** One part of an operator's request to change the membership. */
public record Change(int node, Becomes becomes) {
    /** The place of the node afterwards. */
    public enum Becomes {
        @SerializedName("voter")
        VOTER,
        @SerializedName("learner")
        LEARNER,
        @SerializedName("removed")
        REMOVED
    }
}
