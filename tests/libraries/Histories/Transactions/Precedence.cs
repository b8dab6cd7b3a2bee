using System.Collections.Generic;
using System.Linq;

namespace Hexad.Histories.Transactions;

/// <summary>
/// A graph of what must come before what. A vertex is a transaction, or a junction: any other object, through which n + m edges order n
/// transactions before m others. Finding a cycle takes linear time, and no recursion.
/// </summary>
internal sealed class Precedence
{
    private readonly Dictionary<object, Vertex> _vertices = new(ReferenceEqualityComparer.Instance);

    public void Add(object earlier, object later, string reason)
    {
        if (ReferenceEquals(earlier, later)) return;
        var edge = new Edge(VertexOf(earlier), VertexOf(later), reason);
        edge.From.Outgoing.Add(edge);
        edge.To.Incoming.Add(edge);
    }

    /// <summary>Returns a short cycle, or null if there is none.</summary>
    public Finding? FindCycle()
    {
        foreach (Vertex each in _vertices.Values) each.OpenCount = each.Incoming.Count;
        var ordered = new Queue<Vertex>(_vertices.Values.Where(static each => each.OpenCount == 0));
        while (ordered.TryDequeue(out Vertex? next))
            foreach (Edge edge in next.Outgoing)
                if (--edge.To.OpenCount == 0) ordered.Enqueue(edge.To);

        // Each vertex that is left has a predecessor that is left, so a walk backwards ends in a cycle.
        if (_vertices.Values.FirstOrDefault(static each => each.OpenCount > 0) is not { } vertex) return null;
        for (HashSet<Vertex> visited = []; visited.Add(vertex);)
            vertex = vertex.Incoming.First(static edge => edge.From.OpenCount > 0).From;
        Edge[] cycle = [.. ShortestCycle(vertex).Where(static edge => edge.From.Subject is Transaction)];
        return new Finding(Flaw.Cycle, $"each is before the next, since {string.Join("; ", cycle.Select(static edge => edge.Reason))}",
            [.. cycle.Select(static edge => (Transaction)edge.From.Subject)]);
    }

    // Junctions do not count for the length.
    private static Stack<Edge> ShortestCycle(Vertex start)
    {
        Dictionary<Vertex, Edge> arrivals = [];
        var open = new LinkedList<Vertex>([start]);
        while (!arrivals.ContainsKey(start))
        {
            Vertex vertex = open.First!.Value;
            open.RemoveFirst();
            foreach (Edge edge in vertex.Outgoing.Where(edge => arrivals.TryAdd(edge.To, edge)))
            {
                if (edge.To.Subject is Transaction) open.AddLast(edge.To);
                else open.AddFirst(edge.To);
            }
        }

        var cycle = new Stack<Edge>([arrivals[start]]);
        while (cycle.Peek().From != start) cycle.Push(arrivals[cycle.Peek().From]);
        return cycle;
    }

    private Vertex VertexOf(object subject) =>
        _vertices.TryGetValue(subject, out Vertex? known) ? known : _vertices[subject] = new Vertex(subject);

    private sealed record Edge(Vertex From, Vertex To, string Reason);

    private sealed class Vertex(object subject)
    {
        public object Subject => subject;

        public List<Edge> Incoming { get; } = [];

        public List<Edge> Outgoing { get; } = [];

        /// <summary>The number of its predecessors that have no place in an order yet.</summary>
        public int OpenCount { get; set; }
    }
}
