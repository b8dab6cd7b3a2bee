using System.Collections.Generic;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Sends the <see cref="TheftRequests"/>, and parses their replies.</summary>
internal static class TheftCalls
{
    /// <summary>The <see cref="BucketSecrets"/> of a machine; empty texts for those that it lacks.</summary>
    public static Dictionary<string, string> BucketSecretsOf(LedgerExchange exchange, Endpoint service) =>
        BucketSecrets.Names.Zip(exchange.Call(service, TheftRequests.Bucket)).ToDictionary();

    /// <summary>The nodes that run on a machine. Its service is asked, since a client can make a node look as if it were down.</summary>
    public static List<Endpoint> NodesOf(LedgerExchange exchange, Endpoint service) =>
        Peers.Endpoints(exchange.Call(service, TheftRequests.Nodes));

    public static IEnumerable<StoredLine> LinesOf(LedgerExchange exchange, Endpoint service) =>
        exchange.Call(service, TheftRequests.Lines).Select(StoredLine.Parse);

    /// <summary>Returns the files that have differed from the list of the machine's region.</summary>
    public static string[] RestoreLinesOf(LedgerExchange exchange, Endpoint service, AccessList confirmed)
    {
        string options = ConfigText.Join(StoredLines.In(confirmed).Select(static line => line.Encode()));
        return exchange.Call(service, TheftRequests.RestoreLines, options, ConfigText.Join(NodeAccess.UserLines(confirmed)));
    }
}
