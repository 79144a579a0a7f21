// Package queues tests embedded queues with the built programs, in clusters that are set up as the
// documentation describes.
package queues
