using System.Runtime.Serialization;

namespace Dynamo.Persistence;

/// <summary>A serializer or an event adapter has failed on a stored event, and so has the query that met it.</summary>
public sealed class DynamoUnreadableEventException : SerializationException
{
    internal DynamoUnreadableEventException(string persistenceId, long sequenceNr, long offset, Exception cause)
        : base($"cannot read event {sequenceNr} of '{persistenceId}' at offset {offset}: {cause.Message}", cause)
    {
        PersistenceId = persistenceId;
        SequenceNr = sequenceNr;
        Offset = offset;
    }

    /// <summary>The persistence id of the event.</summary>
    public string PersistenceId { get; }

    /// <summary>The sequence number of the event.</summary>
    public long SequenceNr { get; }

    /// <summary>
    /// A query by tag or of all events that starts at this offset goes on behind the event. In a query by persistence
    /// id, it is the sequence number.
    /// </summary>
    public long Offset { get; }
}
