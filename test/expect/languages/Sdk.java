import com.antithesis.sdk.Assert;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

/** Makes assertions with Antithesis's SDK, and breaks the one that its argument names. */
public class Sdk {
    public static void main(String[] args) {
        ObjectNode details = JsonNodeFactory.instance.objectNode().put("total", 999);
        Assert.always(!args[0].equals("always"), "no money is lost", details);
        Assert.sometimes(false, "the client is lucky", details);
        if (args[0].equals("unreachable")) {
            Assert.unreachable("a dead end", details);
        }
    }
}
