using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Core;

namespace Hexad.Traffic.Comparing;

/// <summary>The connections of a comparison, and the story of what they have done.</summary>
internal sealed class Servers(ITestBed bed, SeededRandom random)
{
    private readonly List<Connection> _connections = [];
    private int _clientCount;

    public ITestBed Bed => bed;

    public List<string> Story { get; } = [];

    public ClientPair Admin => field ??= NewClient();

    /// <summary>On their ordinary ports.</summary>
    public Connection[] Primaries => field ??= [.. bed.Primaries.Select(Connect)];

    /// <summary>All of them, on their ordinary ports.</summary>
    public Connection[] Nodes => field ??= [.. bed.Nodes.Select(Connect)];

    /// <summary>Connects to any node.</summary>
    public ClientPair NewClient() => NewClient(random.Any(bed.Ports));

    /// <summary>Connects to a node that has keys to lose.</summary>
    public ClientPair NewClientOfPrimary() => NewClient(random.Any([.. bed.Ports.Where((_, i) => bed.Primaries.Contains(bed.Nodes[i]))]));

    /// <summary>Lets up to three round trips to each primary pass, so that the next event meets open calls at different steps.</summary>
    public async Task LetCallsAdvance()
    {
        for (int left = random.Below(4); left > 0; left--)
            foreach (Connection primary in Primaries) await primary.Must("PING");
    }

    public void Close() => _connections.ForEach(static each => each.Close());

    private ClientPair NewClient(string port) => new($"client{_clientCount++}", Connect(port), Connect(bed.Reference), Story.Add);

    private Connection Connect(string address)
    {
        _connections.Add(new Connection(bed, address));
        return _connections[^1];
    }
}
