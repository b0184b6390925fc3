import com.github.luben.zstd.Zstd;
import java.io.IOException;
import java.net.Socket;
import java.util.Arrays;
import net.jpountz.lz4.LZ4Factory;
import org.xerial.snappy.Snappy;

/** Compresses texts with the native codecs of Kafka's client, and checks them after an echo. */
public class Compress {
    public static void main(String[] args) throws Exception {
        LZ4Factory lz4 = LZ4Factory.nativeInstance(); // fastestInstance would fall back to Java
        for (int round = 0; round < 10; round++) {
            byte[] text = ("round " + round).repeat(1000).getBytes();
            check("snappy", text, Snappy.uncompress(echo(Snappy.compress(text))));
            check("zstd", text, Zstd.decompress(echo(Zstd.compress(text)), text.length));
            check("lz4", text, lz4.safeDecompressor().decompress(echo(lz4.fastCompressor().compress(text)), text.length));
        }
    }

    static void check(String codec, byte[] sent, byte[] received) {
        if (!Arrays.equals(sent, received)) {
            throw new AssertionError(codec + " has changed the text");
        }
    }

    /** Tries until the server has sent a whole answer. */
    static byte[] echo(byte[] data) throws InterruptedException {
        while (true) {
            Thread.sleep(200);
            try (Socket socket = new Socket("echo", 7)) {
                socket.setSoTimeout(2000);
                socket.getOutputStream().write(data);
                socket.shutdownOutput();
                byte[] answer = socket.getInputStream().readAllBytes();
                if (answer.length == data.length) {
                    return answer;
                }
            } catch (IOException error) {
                System.out.println(error);
            }
        }
    }
}
