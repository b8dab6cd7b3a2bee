namespace Hexad.Wire;

/// <summary>A message between nodes that does not change, so that a node can give it to itself without encoding it.</summary>
public interface IMessage
{
    FieldWriter Write();
}
